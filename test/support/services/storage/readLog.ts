import * as LogReader from "../../../../src/services/storage/LogReader.ts"

/** Decodes the bytes of a log's file, in pieces of this length. */
export const readLog = (bytes: Uint8Array, pieceBytes = Infinity) => {
  const decoder = LogReader.makeDecoder()
  for (let at = 0; at < bytes.length && decoder.add(bytes.subarray(at, at + pieceBytes));) {
    at += pieceBytes
  }
  return decoder.end()
}
