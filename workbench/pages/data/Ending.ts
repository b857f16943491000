/** The nodes that had a value in the end, as their final reads prove. */

export interface Ending {
  readonly value: string
  readonly had: ReadonlyArray<string>
  readonly lacked: ReadonlyArray<string>
}

/** The last read of a whole set at a node. */
export interface FinalRead {
  readonly node: string
  readonly values: ReadonlyArray<string | number>
}

/** Undefined without a value or without final reads. */
export const of = (finalReads: ReadonlyArray<FinalRead>, value: unknown): Ending | undefined => {
  const readers = (has: boolean) =>
    finalReads.filter(({ values }) => values.some((each) => each === value) === has).map(({ node }) => node)
  return value === undefined || finalReads.length === 0
    ? undefined
    : { value: JSON.stringify(value), had: readers(true), lacked: readers(false) }
}
