/** Decides whether a defect of a `TestNode` fails its test, and prints the defects that do not. */
import { Cause, Effect, Exit, HashSet, Ref } from "effect"
import type { Message } from "../../protocol/Message.ts"
import type { TestHooks } from "../TestHooks.ts"

export interface TestDefects {
  readonly hooks: Omit<TestHooks, "beforeCleanUp" | "endOfGrace" | "endOfLastSync">

  /**
   * Prints the last defect that a caller got as error 13, but only if the test has failed, since it may expect that
   * error. If the end of the test has stopped the node, `node` is its exit, which shows a finalizer that has died.
   */
  onEnd(test: Exit.Exit<unknown, unknown>, node: Exit.Exit<unknown, unknown> | undefined): Effect.Effect<void>
}

export interface Options {
  readonly id: string
  readonly strict: boolean
  /** The test's own receiver of defects, which replaces the failures and warnings. */
  readonly onFailure: OnCause | undefined
  readonly failTest: OnCause
  /** Whether the test waits for the reply to this request. */
  readonly isAwaited: (request: Message) => boolean
}

type OnCause = (cause: Cause.Cause<unknown>) => Effect.Effect<void>

export const make = Effect.fnUntraced(function* (options: Options): Effect.fn.Return<TestDefects> {
  const { failTest, id, isAwaited, onFailure, strict } = options
  const printed = yield* Ref.make(HashSet.empty<string>())
  const answered = yield* Ref.make<Cause.Cause<unknown>>(Cause.empty)

  const printOnce = Effect.fnUntraced(function* (heading: string, cause: Cause.Cause<unknown>) {
    if (Cause.hasDies(cause)) {
      const text = `${id} ${heading}\n${Cause.pretty(cause)}`
      const before = yield* Ref.getAndUpdate(printed, HashSet.add(text))
      yield* HashSet.has(before, text) ? Effect.void : print(text)
    }
  })

  const onDefect: TestHooks["onFailure"] = (cause, request) => {
    if (isAssertion(cause)) {
      return failTest(cause)
    }
    if (request !== undefined && isAwaited(request)) {
      return Ref.set(answered, cause)
    }
    return strict
      ? failTest(cause)
      : printOnce("survived a defect. Fail on it with `strict: true`, or expect it with `onFailure`.", cause)
  }

  /** The test's receiver runs in a fiber of the node, where its own failure would be lost. */
  const receive: OnCause | undefined =
    onFailure &&
    ((...args) =>
      Effect.catchCause(
        Effect.suspend(() => onFailure(...args)),
        (own) => (Cause.hasInterruptsOnly(own) ? Effect.interrupt : failTest(own))
      ))

  return {
    hooks: { onFailure: receive ?? onDefect, onHalt: receive ?? failTest, onWarning: print },
    onEnd: Effect.fnUntraced(function* (test, node) {
      if (Exit.isFailure(test)) {
        yield* printOnce("had a defect, and answered with error 13.", yield* Ref.get(answered))
      }
      if (node !== undefined && Exit.isFailure(node) && onFailure === undefined) {
        yield* printOnce("had a defect as it stopped.", node.cause)
      }
    })
  }
})

/** Whether a defect is a failed assertion. It checks the name, as Vitest, Chai and Node each have their own class. */
const isAssertion = (cause: Cause.Cause<unknown>): boolean =>
  Cause.prettyErrors(cause).some((error) => error.name.includes("AssertionError"))

/** Writes to the real console, because `it.effect` hides Effect's logs. */
const print = (text: string): Effect.Effect<void> => Effect.sync(() => console.warn(text))
