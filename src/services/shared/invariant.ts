/** Throws unless a condition holds, which stops the node during a step. `statement` says what should have been true. */
export const invariant: (condition: boolean, statement: string) => asserts condition = (condition, statement) => {
  if (!condition) {
    throw new Error(`Broken invariant: ${statement}`)
  }
}
