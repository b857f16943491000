/**
 * The ids of the commands that were applied lately, with their results. All nodes remember and forget the same ids at
 * the same entries of the log.
 *
 * A busy service has hundreds of thousands of ids, so they are kept as text in _chunks_. A snapshot takes a full chunk
 * as it is, and only a repeated id makes a node parse one.
 *
 * The table is changed in place, like the server's state, and only by the one fiber that performs the server's actions.
 */
import type { Schema } from "effect"
import { parseJson } from "../../protocol/Json.ts"
import { heapBytesOf } from "../storage/LogCapacity.ts"

export interface AppliedIds {
  /** The chunks, the oldest first. Only the last chunk gets further ids. */
  chunks: Array<Chunk>
  readonly chunkOf: Map<string, Chunk>
  /** The memory of all ids in `chunkOf`, and of the texts of all chunks, as `LogCapacity` counts it. */
  tableBytes: number
  textBytes: number
}

/** An id, the index of the entry that was applied under it, and its result. A result that has no JSON is missing. */
export type Applied = readonly [index: number, id: string, result?: Schema.Json]

interface Chunk {
  readonly ids: Array<string>
  /** The JSON of each `Applied`, separated by commas. */
  text: string
  textBytes: number
  lastIndex: number
}

export const make = (): AppliedIds => ({ chunks: [], chunkOf: new Map(), tableBytes: 0, textBytes: 0 })

export const find = ({ chunkOf }: AppliedIds, id: string): Applied | undefined => {
  const chunk = chunkOf.get(id)
  return chunk && parse(chunk.text).find(([, each]) => each === id)
}

/** Remembers an id that is not in the table. Its index must be the highest so far. */
export const remember = (table: AppliedIds, applied: Applied): void => {
  const [[index, id], text, last] = [applied, JSON.stringify(applied), table.chunks.at(-1)]
  if (last === undefined || last.text.length + text.length > chunkCharacters) {
    return void table.chunks.push(enter(table, text, [applied]))
  }
  last.ids.push(id)
  last.text += `,${text}`
  last.lastIndex = index
  enterId(table, last, id)
  setTextBytes(table, last, last.textBytes + heapBytesOf(text) - heapBytesOf(""))
}

/** Forgets the ids that were applied up to an index. */
export const forget = (table: AppliedIds, upTo: number): void => {
  const [first, ...later] = table.chunks.filter(({ lastIndex }) => lastIndex > upTo)
  for (const chunk of table.chunks.slice(0, table.chunks.length - later.length)) {
    for (const id of chunk.ids) {
      table.chunkOf.delete(id)
      table.tableBytes -= bytesOfId(id)
    }
    setTextBytes(table, chunk, 0)
  }
  const kept = first && parse(first.text).filter(([index]) => index > upTo)
  table.chunks = kept === undefined ? [] : [enter(table, JSON.stringify(kept).slice(1, -1), kept), ...later]
}

/** The index of the newest id, or 0 if there is no id. */
export const lastIndex = ({ chunks }: AppliedIds): number => chunks.at(-1)?.lastIndex ?? 0

/** The texts of the chunks, for a snapshot. */
export const take = ({ chunks }: AppliedIds): ReadonlyArray<string> => chunks.map(({ text }) => text)

export const restore = (texts: ReadonlyArray<string>): AppliedIds => {
  const table = make()
  table.chunks = texts.map((text) => enter(table, text, parse(text)))
  return table
}

/** Makes the chunk of a text with at least one id, and lets the table find those ids. */
const enter = (table: AppliedIds, text: string, all: ReadonlyArray<Applied>): Chunk => {
  const chunk = { ids: all.map(([, id]) => id), text, textBytes: 0, lastIndex: all.at(-1)![0] }
  chunk.ids.forEach((id) => enterId(table, chunk, id))
  setTextBytes(table, chunk, heapBytesOf(text))
  return chunk
}

const enterId = (table: AppliedIds, chunk: Chunk, id: string): void => {
  table.chunkOf.set(id, chunk)
  table.tableBytes += bytesOfId(id)
}

const setTextBytes = (table: AppliedIds, chunk: Chunk, bytes: number): void => {
  table.textBytes += bytes - chunk.textBytes
  chunk.textBytes = bytes
}

const bytesOfId: (id: string) => number = heapBytesOf

const parse = (text: string): ReadonlyArray<Applied> => parseJson(`[${text}]`) as ReadonlyArray<Applied>

/** The length at which a chunk takes no further id. A chunk is parsed for each repeat, so it is short. */
const chunkCharacters = 16_384
