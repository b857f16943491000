/**
 * Decides when ids are forgotten. Each node notes by its own monotonic clock when it has applied an id. Once that time
 * is long enough ago, it submits the command to forget the ids up to that one. No node applies an id before it is
 * committed, so no id is forgotten early, whatever the wall clocks say.
 */
import { Array, Duration, Effect, Latch, Ref, Schedule, type Scope } from "effect"
import type { RpcError } from "../../protocol/RpcError.ts"
import * as Time from "../Time.ts"
import { forkLogged, sleep, Timers } from "../Timers.ts"
import type { CommandFold } from "./CommandFold.ts"

export interface Forgetting {
  /** Notes that this node has just applied or restored ids, up to this index of the log. */
  onRemembered(index: number): Effect.Effect<void>
  /** Notes that the ids up to this index are forgotten, perhaps by the command of another node. */
  onForgotten(index: number): Effect.Effect<void>
  /** Runs `forget` for the ids that are due, until the scope closes. A node without ids sets no timer. */
  start(forget: (upTo: number) => Effect.Effect<unknown, RpcError>): Effect.Effect<void, never, Timers | Scope.Scope>
}

/** The shortest time for which ids are kept, and the default. */
const minKeep: Duration.Duration = Duration.minutes(2)

/** Dies if the fold keeps its ids for too short a time, or for ever. */
export const make = Effect.fnUntraced(function* ({
  keepIdsFor = minKeep,
  name
}: Pick<CommandFold<unknown, unknown, unknown, unknown>, "keepIdsFor" | "name">): Effect.fn.Return<Forgetting> {
  const keepMillis = Duration.toMillis(keepIdsFor)
  if (!(keepMillis >= Duration.toMillis(minKeep) && keepMillis < Infinity)) {
    const expected = `a finite time of at least ${Duration.format(minKeep)}`
    return yield* Effect.die(new RangeError(`keepIdsFor of the fold "${name}" must be ${expected}`))
  }
  const groups = yield* Ref.make<ReadonlyArray<Group>>([])
  const hasGroups = yield* Latch.make()

  const onForgotten: Forgetting["onForgotten"] = (upTo) =>
    Ref.update(groups, (all) => all.filter(({ index }) => index > upTo))

  const forgetDue = Effect.fnUntraced(function* (forget: (upTo: number) => Effect.Effect<unknown, RpcError>) {
    yield* hasGroups.close
    const [all, now] = [yield* Ref.get(groups), yield* Time.nowMillis]
    const due = all.findLast(({ lastAt }) => lastAt + keepMillis <= now)
    if (due !== undefined) {
      return yield* Effect.andThen(forget(due.index), onForgotten(due.index))
    }
    yield* Array.isReadonlyArrayNonEmpty(all)
      ? sleep(yield* Timers, "forget ids", Math.ceil(all[0].lastAt + keepMillis - now))
      : hasGroups.await
  })

  return {
    onRemembered: Effect.fnUntraced(function* (index) {
      const now = yield* Time.nowMillis
      yield* Ref.update(groups, (all) => including(all, index, now, keepMillis / groupsInKeep))
      yield* hasGroups.open
    }),
    onForgotten,
    start: (forget) =>
      Time.retry(forgetDue(forget), Schedule.spaced("1 second")).pipe(
        Effect.ignore,
        Effect.forever,
        forkLogged("forgetting ids")
      )
  }
})

/** The ids that were applied at about the same time, and that one command forgets. `index` is that of the last id. */
interface Group {
  readonly index: number
  readonly firstAt: number
  readonly lastAt: number
}

const including = (all: ReadonlyArray<Group>, index: number, now: number, span: number): ReadonlyArray<Group> => {
  const last = all.at(-1)
  return last !== undefined && now - last.firstAt < span
    ? all.with(all.length - 1, { index, firstAt: last.firstAt, lastAt: now })
    : [...all, { index, firstAt: now, lastAt: now }]
}

/** How many groups a busy node has at once. With more groups, ids stay for less extra time, but cost more commands. */
const groupsInKeep = 24
