import { assert, layer } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { challenges } from "../../../../../src/challenges/registry.ts"
import type { AnyWorkload } from "../../../../workloads/Workload.ts"
import { workloads } from "../../../../workloads/Workloads.ts"
import { invoke } from "../../../support/cli/Invocation.ts"

const callsOf = (workload: keyof typeof workloads) =>
  (workloads[workload] as AnyWorkload).rpcs.calls.flatMap(({ replyType, type }) => [type, replyType])

layer(Layer.empty, { excludeTestServices: true })("glomers doc", (it) => {
  it.effect("lists topics, and has a text for each", () =>
    Effect.gen(function* () {
      const { code, stdout } = yield* invoke(["doc"])
      const topics = stdout
        .split("\n\n")[0]!
        .split("\n")
        .slice(2)
        .map((line) => line.split(" ")[0]!)
      assert.strictEqual(code, 0)
      assert.includeMembers(topics, ["protocol", "errors", "seq-kv", "lin-tso", "broadcast"])
      for (const topic of topics) {
        const { code, stdout } = yield* invoke(["doc", topic])
        assert.deepStrictEqual([topic, code], [topic, 0])
        assert.include(stdout, "{")
      }
    })
  )

  it.effect.each(challenges)("shows every message of challenge $id as JSON on a line of its own", ({ id, workload }) =>
    Effect.gen(function* () {
      const { stdout } = yield* invoke(["doc", id])
      const messages = stdout.split("\n").filter((line) => line.startsWith("    {"))
      assert.deepStrictEqual(
        messages.map((line) => JSON.parse(line).type),
        callsOf(workload)
      )
    })
  )

  it.effect.each([
    { id: "4", store: "seq-kv" },
    { id: "5b", store: "lin-kv" },
    { id: "5c", store: "lin-kv" },
    { id: "pn-counter", store: "seq-kv" }
  ])("leads from challenge $id to the requests of $store", ({ id, store }) =>
    Effect.gen(function* () {
      const { stdout } = yield* invoke(["doc", id])
      assert.include(stdout.replaceAll("\n", " "), `glomers doc ${store} shows its requests`)
    })
  )

  it.effect("names all services, even for a challenge that needs none", () =>
    Effect.gen(function* () {
      const { stdout } = yield* invoke(["doc", "3b"])
      assert.include(stdout, "lin-kv, seq-kv, lww-kv and lin-tso")
      assert.notInclude(stdout, "is meant to")
    })
  )

  it.effect("keeps prose within 100 columns", () =>
    Effect.gen(function* () {
      const { stdout } = yield* invoke(["doc", "kafka"])
      assert.isBelow(Math.max(...stdout.split("\n").map((line) => line.length)), 101)
    })
  )

  it.effect("prints a JSON Schema with a definition for each message", () =>
    Effect.gen(function* () {
      const { stdout } = yield* invoke(["doc", "--json-schema", "kafka"])
      const { $defs } = JSON.parse(stdout)
      assert.sameMembers(Object.keys($defs), [...callsOf("kafka"), "error"])
      assert.deepInclude($defs.send, { type: "object", required: ["type", "msg_id", "key", "msg"] })
    })
  )

  it.effect("describes an anomaly, with the general statement about its kind", () =>
    Effect.gen(function* () {
      const { stdout } = yield* invoke(["doc", "G-single-item-realtime"])
      assert.match(
        stdout,
        /^Anomaly G-single-item-realtime: Read skew: [^]+\n\nIn general, transactions are serializable only/
      )
    })
  )

  it.effect("lists its topics if the requested topic is unknown", () =>
    Effect.gen(function* () {
      const { code, stderr } = yield* invoke(["doc", "tcp"])
      assert.strictEqual(code, 2)
      assert.match(stderr, /^glomers: unknown topic tcp; choose .*errors.*\n$/)
    })
  )
})
