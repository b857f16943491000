import * as LogFormat from "../../../../src/services/storage/LogFormat.ts"

/** The file of a journal with these records, given as the JSON text that a release has written. */
export const storedLog = (...records: ReadonlyArray<string>): Uint8Array =>
  LogFormat.file([LogFormat.header, ...records])
