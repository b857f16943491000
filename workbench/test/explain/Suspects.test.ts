import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { index } from "../../explain/IndexedRun.ts"
import * as Proof from "../../explain/Proof.ts"
import * as Suspects from "../../explain/Suspects.ts"
import { workloads } from "../../workloads/Workloads.ts"
import { parseOrThrow } from "../../world/faults/Intervention.ts"
import { claimOf } from "../support/explain/claims.ts"
import { explain } from "../support/explain/mistakes.ts"

const busy = { concurrency: 12, rate: 100, timeLimit: "2 seconds", latency: "2 millis", recovery: "3 seconds" } as const

/** The steps and the facts of a wrong total, and the bodies of the messages in those steps. */
const wrongTotal = Effect.fnUntraced(function* (variant: string, settings: object, workload = "g-counter") {
  const { all } = yield* explain(`repeats-stored-addition ${variant}`, workload, { ...busy, ...settings })
  const evidence = all.find(({ name }) => name === "final-read-unacceptable")
  const shown = evidence?.messages.map(({ message, received }) => Object.assign({ received }, message))
  return evidence && { ...evidence.explanation, claims: evidence.explanation.facts.map(claimOf), shown }
})

describe("a counter's wrong total", () => {
  const grid = ["g-counter", "pn-counter"].flatMap((workload) =>
    ["plain", "struct", "lock"].flatMap((variant) =>
      ["lose lin-kv n1 cas_ok", "delay lin-kv n1 cas_ok 1 300"].map((fault) => ({ fault, variant, workload }))
    )
  )

  it.effect.each(grid)("shows the addition that was stored twice: $workload, $variant, $fault", (cell) =>
    Effect.gen(function* () {
      let explained = 0
      for (const seed of ["1", "2", "3", "4"]) {
        const interventions = parseOrThrow(cell.fault)
        // The addition may be one of 0, which leaves the total right.
        const found = yield* wrongTotal(cell.variant, { interventions, seed }, cell.workload)
        if (found !== undefined) {
          explained++
          const { claims, shown } = found
          const confirmed = shown
            .filter(({ body }) => body.type === "cas_ok")
            .map((reply) => shown.find(({ body, src }) => src === reply.dest && body.msg_id === reply.body.in_reply_to))
          const additions = shown
            .filter(({ body }) => body.type === "add")
            .map(({ body, src }) => `${src} ${body.msg_id}`)
          assert.deepStrictEqual(
            confirmed.map(({ body }) => body.for),
            [...additions, ...additions],
            `seed ${seed}`
          )
          assert.lengthOf(additions, 1)
          assert.strictEqual(
            shown.some(({ received }) => received === undefined),
            cell.fault.startsWith("lose")
          )
          assert.notInclude(
            claims.map(({ kind }) => kind),
            "example"
          )
        }
      }
      assert.isAbove(explained, 1)
    })
  )

  it.effect.each([
    { workload: "g-counter", variant: "plus-one" },
    { workload: "g-counter", variant: "minus-one" },
    { workload: "pn-counter", variant: "plus-one" }
  ])("calls the addition that it shows an example, if none is suspect: $workload, $variant", ({ variant, workload }) =>
    Effect.gen(function* () {
      const { claims, shown, steps } = yield* wrongTotal(variant, { concurrency: 1 }, workload)
      const [step] = claims.find(({ kind }) => kind === "example").steps
      assert.strictEqual(shown.find(({ id }) => id === steps[step].message.id).body.type, "add")
    })
  )

  it.effect("is explained with one look at each stored value, although many additions overlap its write", () =>
    Effect.gen(function* () {
      const settings = { ...busy, nodeCount: 1, latency: "20 millis", latencyDist: "exponential" } as const
      const { all, record } = yield* explain("repeats-stored-addition plus-one struct", "g-counter", settings)
      const looks = new Map<number, number>()
      const journal = record.journal.map((entry) => {
        const { body, id } = entry.message
        const to = {
          ...body.to,
          get total() {
            looks.set(id, (looks.get(id) ?? 0) + 1)
            return body.to.total
          }
        }
        return body.type === "cas" ? { ...entry, message: { ...entry.message, body: { ...body, to } } } : entry
      })
      const run = index({ ...record, ...settings, journal, workload: workloads["g-counter"] })
      const anomaly = all.find(({ name }) => name === "final-read-unacceptable")
      Suspects.addition(run, anomaly, Proof.make(run, anomaly, true).answer)
      assert.isAbove(looks.size, 10)
      assert.deepStrictEqual(new Set(looks.values()), new Set([1]))
    })
  )

  it.effect("calls no addition an example that may be missing from the total", () =>
    Effect.gen(function* () {
      const settings = { nodeCount: 2, interventions: parseOrThrow("0.5 cut n0 n1") }
      const { all } = yield* explain("sends-delta-once", "pn-counter", settings)
      const { facts } = all.find(({ name }) => name === "final-read-unacceptable").explanation
      assert.deepStrictEqual(
        facts.map((fact) => claimOf(fact).kind),
        ["unaware"]
      )
    })
  )

  it.effect("has no example in a small run, which shows all its additions", () =>
    Effect.gen(function* () {
      const operations = [{ time: 0, client: 0, f: "add", value: 7 }]
      assert.notInclude(
        (yield* wrongTotal("plus-one", { operations })).claims.map(({ kind }) => kind),
        "example"
      )
    })
  )
})
