/**
 * The form in which ids travel in the commands and the snapshots of a log, beside the application's own JSON.
 *
 * An _envelope_ is an object with the key `glomers/ids`, whose value is the version of this format. All other JSON
 * belongs to the application, so a log without ids has no envelope. The application's JSON gets an envelope of its own
 * only if it has that key too.
 */
import { Predicate, Result, Schema } from "effect"

const key = "glomers/ids"

const envelope = <Fields extends Schema.Struct.Fields>(fields: Fields) =>
  Schema.Struct({ [key]: Schema.Literal(1), ...fields })

/** The id of a command, and the index of the log up to which the command's node had not applied that id. */
const Identity = Schema.Tuple([Schema.String, Schema.Natural])
export type Identity = readonly [id: string, isNewUpTo: number]

/** A command or an element of the application. Only a command may have an id. */
const Own = envelope({ value: Schema.Any, id: Schema.optionalKey(Identity) })

/** The command to forget the ids that were applied up to an index of the log. As an element, it is the latest one. */
const Forget = envelope({ forgetUpTo: Schema.Natural })

/** The element with one chunk of `AppliedIds`. */
const Chunk = envelope({ chunk: Schema.String })

export interface Own {
  readonly value: Schema.Json
  readonly id?: Identity
}

export interface Forget {
  readonly forgetUpTo: number
}

export const ofOwn = (value: Schema.Json, id?: Identity): Schema.Json =>
  id !== undefined ? { [key]: 1, id, value } : isEnvelope(value) ? { [key]: 1, value } : value

export const ofForget = (forgetUpTo: number): Schema.Json => ({ [key]: 1, forgetUpTo })

/** Whether a command only forgets ids. A full journal still takes such a command, because it makes room. */
export const isForget = (command: Schema.Json): boolean => isEnvelope(command) && isForgetEnvelope(command)

/** Reads a command of the log, or says why this node cannot. */
export const openCommand = (json: Schema.Json): Result.Result<Own | Forget, string> =>
  !isEnvelope(json)
    ? Result.succeed({ value: json })
    : isOwn(json) || isForgetEnvelope(json)
      ? Result.succeed(json)
      : newer

/** The elements of a snapshot, sorted into those of the application and the chunks of ids. */
export interface Contents {
  readonly own: ReadonlyArray<Schema.Json>
  readonly chunks: ReadonlyArray<string>
  /** The index up to which ids are forgotten, or 0 if none is. */
  readonly forgotten: number
}

export const ofContents = ({ chunks, forgotten, own }: Contents): ReadonlyArray<Schema.Json> => [
  ...own.map((element) => ofOwn(element)),
  ...chunks.map((chunk) => ({ [key]: 1, chunk })),
  ...(forgotten > 0 ? [ofForget(forgotten)] : [])
]

/** Reads elements of a snapshot, or says why this node cannot. */
export const openElements = (elements: ReadonlyArray<Schema.Json>): Result.Result<Contents, string> => {
  const [own, chunks]: [Array<Schema.Json>, Array<string>] = [[], []]
  let forgotten = 0
  for (const json of elements) {
    if (!isEnvelope(json)) {
      own.push(json)
    } else if (isChunk(json)) {
      chunks.push(json.chunk)
    } else if (isForgetEnvelope(json)) {
      forgotten = json.forgetUpTo
    } else if (isOwn(json)) {
      own.push(json.value)
    } else {
      return newer
    }
  }
  return Result.succeed({ own, chunks, forgotten })
}

const isEnvelope = (json: Schema.Json): boolean => Predicate.hasProperty(json, key)

const [isOwn, isForgetEnvelope, isChunk] = [Schema.is(Own), Schema.is(Forget), Schema.is(Chunk)]

const newer = Result.fail("its ids have the format of a later version of glomers")
