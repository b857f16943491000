/**
 * A run as a strip: a row for each step, and a lane for each node, store or concurrent request. It is plain data, so a
 * page can store it.
 */

export interface Strip {
  readonly lanes: ReadonlyArray<Lane>
  /** The number of nodes in the run. Nodes that take no part in the steps have no lane. */
  readonly nodeCount: number
  readonly rows: ReadonlyArray<Row>
  /** The index of the row that decided the outcome. */
  readonly decisive: number
  /** The value in question, as text. */
  readonly value?: string
  /** The number of steps for which there was no room. */
  readonly leftOut: number
}

export interface Lane {
  readonly name: string
  readonly isStore: boolean
  /** Tells the lanes of one node apart. */
  readonly note?: string
}

/** A sentence whose parts alternate between prose and code. */
export type Words = ReadonlyArray<string>

export interface Row {
  readonly words: Words
  readonly isBad: boolean
  /** The time since the previous row, if it is long. */
  readonly later?: string
  readonly message?: Message
  /** A cell for each lane. */
  readonly cells: ReadonlyArray<Cell>
  /** The links that are cut. */
  readonly cut: ReadonlyArray<readonly [string, string]>
  readonly marks: ReadonlyArray<Mark>
}

export interface Message {
  readonly src: string
  readonly dest: string
  /** The indexes of both lanes; -1 for a client. */
  readonly from: number
  readonly to: number
  readonly type: string
  readonly fields: ReadonlyArray<Field>
  readonly isLost: boolean
  /** Whether the message carries the value in question. */
  readonly carries: boolean
  /** Long numbers in the message that the receiver already had, such as an equal timestamp. */
  readonly known: ReadonlyArray<string>
}

/** The state of a lane after a step. */
export interface Cell {
  readonly fields: ReadonlyArray<Field>
  /** The one field that a closed row shows. */
  readonly brief?: Field
  /** The lines that the node logged since the previous row. */
  readonly logged: ReadonlyArray<string>
  /** Whether the lane has the value in question. */
  readonly isLit: boolean
  /** Whether the node gave a wrong answer, or lacks the value in the end. */
  readonly isWrong: boolean
  readonly isDown: boolean
}

export interface Field {
  /** The name with its punctuation: `seen =` for a variable, `total:` for anything else. */
  readonly name: string
  readonly text: string
  /** Present if the step changed the field; empty if the field is new. */
  readonly before?: string
}

/** A line of the program that sent or handled the message of a row. */
export interface Mark {
  readonly kind: "sent" | "handled"
  readonly file: string
  readonly line: number
  readonly source: string
  readonly note: string
}
