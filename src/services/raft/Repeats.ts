/** Lets a command with an id take effect once: every later command with that id gets the first result. */
import { Cause, Effect, Exit, MutableRef, Result, type Schema } from "effect"
import { isLongerThan } from "../../protocol/JsonText.ts"
import * as JsonCodec from "../codec/JsonCodec.ts"
import { maxLineLength } from "../../protocol/Limits.ts"
import { Crash, type RpcError, Timeout } from "../../protocol/RpcError.ts"
import type { Usage } from "../storage/LogCapacity.ts"
import { reportDefect } from "../TestHooks.ts"
import * as AppliedIds from "./AppliedIds.ts"
import type { Contents, Identity } from "./Envelope.ts"
import type { Forgetting } from "./Forgetting.ts"

export interface Repeats<A> {
  /** The answer to the command that was applied under this id, unless the id is new or forgotten. */
  answerUnsafe(id: string): Answer<A> | undefined
  /**
   * The answer to a committed command that must not be applied: a repeat, or a command that may be one. A node that was
   * frozen can submit a request whose repeat other nodes have applied and forgotten meanwhile.
   */
  screenUnsafe(identity: Identity): Answer<A> | undefined
  /** Remembers the result of the command at an index of the log, and returns the answer that its repeats will get. */
  remember(index: number, id: string, result: A): Effect.Effect<Answer<A>>
  forget(upTo: number): Effect.Effect<void>
  /** The ids for a snapshot. */
  takeUnsafe(): Ids
  /** Notes that the journal now has all ids in a snapshot. */
  markStoredUnsafe(): void
  restore(ids: Ids): Effect.Effect<void>
  /** Adds the memory of the ids to the usage of a journal, which knows only the texts in its last snapshot. */
  including(usage: Usage): Usage
}

type Ids = Omit<Contents, "own">

type Answer<A> = Exit.Exit<A, RpcError>

export const make = <A>(name: string, schema: Schema.Codec<A, unknown>, forgetting: Forgetting): Repeats<A> => {
  const codec = JsonCodec.of(schema)
  // These are not `Ref`s, because a step of the server reads them synchronously.
  const table = MutableRef.make(AppliedIds.make())
  const forgotten = MutableRef.make(0)
  const storedBytes = MutableRef.make(0)
  const markStoredUnsafe = (): void => void MutableRef.set(storedBytes, table.current.textBytes)

  const withoutResult: Answer<A> = Exit.fail(
    new Crash({ text: `the command was applied, but its result does not fit the schema \`result\` of "${name}"` })
  )

  const write = (result: A): Result.Result<JsonCodec.Written<A>, string> =>
    Result.flatMap(codec.write(result), (written) =>
      isLongerThan(written.json, maxResultLength)
        ? Result.fail(`Expected a result of at most ${maxResultLength} characters`)
        : Result.succeed(written)
    )

  const answerUnsafe: Repeats<A>["answerUnsafe"] = (id) => {
    const applied = AppliedIds.find(table.current, id)
    const result = applied?.length === 3 ? codec.read(applied[2]) : undefined
    return applied && (result !== undefined && Result.isSuccess(result) ? Exit.succeed(result.success) : withoutResult)
  }

  return {
    answerUnsafe,
    screenUnsafe: ([id, isNewUpTo]) => answerUnsafe(id) ?? (forgotten.current > isNewUpTo ? tooOld : undefined),
    remember: Effect.fnUntraced(function* (index, id, result) {
      const written = write(result)
      AppliedIds.remember(table.current, Result.isSuccess(written) ? [index, id, written.success.json] : [index, id])
      yield* forgetting.onRemembered(index)
      if (Result.isSuccess(written)) {
        return Exit.succeed(written.success.value)
      }
      // The state has changed already, so the id stays. Stopping every node would not bring the result back.
      const defect = Cause.die(new TypeError(`a result of "${name}" does not fit its schema: ${written.failure}`))
      yield* Effect.andThen(Effect.logError("A result cannot be kept for a repeat", defect), reportDefect(defect))
      return withoutResult
    }),
    forget: (upTo) =>
      Effect.suspend(() => {
        AppliedIds.forget(table.current, upTo)
        MutableRef.update(forgotten, (before) => Math.max(before, upTo))
        return forgetting.onForgotten(upTo)
      }),
    takeUnsafe: () => ({ chunks: AppliedIds.take(table.current), forgotten: forgotten.current }),
    markStoredUnsafe,
    restore: ({ chunks, forgotten: upTo }) =>
      Effect.suspend(() => {
        MutableRef.set(table, AppliedIds.restore(chunks))
        MutableRef.set(forgotten, upTo)
        markStoredUnsafe()
        return chunks.length === 0
          ? forgetting.onForgotten(Infinity)
          : forgetting.onRemembered(AppliedIds.lastIndex(table.current))
      }),
    including: (usage) => {
      const { tableBytes, textBytes } = table.current
      // The texts of forgotten ids stay in the journal, but the next snapshot frees them.
      const growth = textBytes - storedBytes.current
      return { ...usage, used: usage.used + tableBytes + Math.max(growth, 0), kept: usage.kept + tableBytes + growth }
    }
  }
}

const tooOld = Exit.fail(
  new Timeout({ text: "this node was far behind, so an earlier attempt may have been applied, and its id forgotten" })
)

/** A chunk holds a result as a text, whose escapes can double its length, and must fit into a message with its id. */
const maxResultLength: number = maxLineLength / 4
