import { assert, describe, it } from "@effect/vitest"
import { HashMap, Schema } from "effect"
import { Action, Event, initial, type State, step } from "../../../src/challenges/5-log/FailureDetector.ts"
import { Crash, TemporarilyUnavailable } from "../../../src/protocol/RpcError.ts"

const busy = new TemporarilyUnavailable({ text: "busy" })
const crash = new Crash({ text: "a bug" })

/** Runs events at their times. Returns the state of the peer and the actions after the last event. */
const after = (...events: ReadonlyArray<readonly [millis: number, event: Event]>) => {
  const [{ peer }, actions] = events.reduce<readonly [State, ReadonlyArray<Action>]>(
    ([state], [millis, event]) => step(state, event, millis),
    [initial, []]
  )
  return [peer, ...actions]
}

const began = [0, Event.Began({ id: 1 })] as const
const suspected = [began, [500, Event.TimerFired()]] as const
const silent = [...suspected, [1_000, Event.PingOverdue()]] as const

describe("the failure detector of a sharded log", () => {
  it("sets one timer for all requests", () => {
    assert.deepStrictEqual(after(began), ["Trusted", Action.SetTimer({ afterMillis: 500 })])
    assert.deepStrictEqual(after(began, [100, Event.Began({ id: 2 })]), ["Trusted"])
  })

  it("becomes idle if all requests were answered in time", () => {
    assert.deepStrictEqual(after(began, [10, Event.Ended({ id: 1 })], [500, Event.TimerFired()]), ["Idle"])
  })

  it("waits until the oldest remaining request is late", () => {
    assert.deepStrictEqual(
      after(began, [200, Event.Began({ id: 2 })], [300, Event.Ended({ id: 1 })], [500, Event.TimerFired()]),
      ["Trusted", Action.SetTimer({ afterMillis: 200 })]
    )
  })

  it("only pings a peer whose reply is late", () => {
    assert.deepStrictEqual(after(...suspected), ["Suspected", Action.Ping()])
    assert.deepStrictEqual(after(...suspected, [600, Event.Alive()]), [
      "Trusted",
      Action.SetTimer({ afterMillis: 500 })
    ])
  })

  it("sends the waiting requests to the store in their order once the ping is overdue", () => {
    assert.deepStrictEqual(after(...suspected, [600, Event.Began({ id: 2 })], [1_000, Event.PingOverdue()]), [
      "Silent",
      Action.UseStore({ id: 1 }),
      Action.UseStore({ id: 2 })
    ])
  })

  it("sends new requests to the store at once, until the peer is alive", () => {
    const next = [2_000, Event.Began({ id: 2 })] as const
    assert.deepStrictEqual(after(...silent, next), ["Silent", Action.UseStore({ id: 2 })])
    assert.deepStrictEqual(after(...silent, [1_500, Event.Alive()], next), ["Trusted"])
  })

  it("fails a refused request if the peer is alive, and otherwise sends it to the store", () => {
    const refused = [began, [10, Event.Failed({ id: 1, error: busy })]] as const
    assert.deepStrictEqual(after(...refused), ["Suspected", Action.Ping()])
    assert.deepStrictEqual(after(...refused, [20, Event.Alive()]).at(-1), Action.GiveUp({ id: 1, text: "busy" }))
    assert.deepStrictEqual(after(...refused, [510, Event.PingOverdue()]), ["Silent", Action.UseStore({ id: 1 })])
  })

  it("sends a request to the store after any other error, and still trusts the peer", () => {
    assert.deepStrictEqual(after(began, [10, Event.Failed({ id: 1, error: crash })]), [
      "Trusted",
      Action.UseStore({ id: 1 })
    ])
  })

  const Choice = Schema.Tuple([
    Schema.Literals(["Began", "Refused", "Crashed", "Ended", "TimerFired", "PingOverdue", "Alive"]),
    Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 3 }))
  ])

  it.prop(
    "decides on a request at most once, and lets none wait without a timer or a ping",
    [Schema.Array(Choice)],
    ([choices]) => {
      const undecided = new Set<number>()
      let [state, count] = [initial, 0]
      for (const [index, [kind, back]] of choices.entries()) {
        const id = kind === "Began" ? ++count : count - back
        const event =
          kind === "Refused" || kind === "Crashed"
            ? Event.Failed({ id, error: kind === "Refused" ? busy : crash })
            : ({ _tag: kind, id } as Event)
        if (kind === "Began") {
          undecided.add(id)
        } else if (kind === "Ended") {
          undecided.delete(id)
        }
        const [next, actions] = step(state, event, 200 * index)
        state = next
        for (const action of actions) {
          assert.isTrue(!("id" in action) || undecided.delete(action.id))
        }
        assert.sameMembers([...HashMap.keys(state.waiting)], [...undecided])
        assert.isTrue(undecided.size === 0 || state.peer === "Trusted" || state.peer === "Suspected")
      }
    }
  )
})
