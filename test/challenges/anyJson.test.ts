/** A value that a node accepts survives the way to a peer or a store, onto the disk, and back. Any other is refused. */
import { assert, describe, it } from "@effect/vitest"
import { Arbitrary, Effect, Schema } from "effect"
import { TestClock } from "effect/testing"
import { findStrategy } from "../../src/challenges/Challenge.ts"
import { challenges } from "../../src/challenges/registry.ts"
import { canonicalText, parseJson, Value } from "../../src/protocol/Json.ts"
import { maxValueDepth } from "../../src/protocol/Limits.ts"
import type { Body } from "../../src/protocol/Message.ts"
import { anyJson } from "../support/protocol/anyJson.ts"
import { isError } from "../support/services/replies.ts"
import * as TestCluster from "../support/services/TestCluster.ts"

const nested = (levels: number) => "[".repeat(levels) + "]".repeat(levels)

/** Texts that a parser or a map is apt to change, to confuse, or to refuse. They are sent in every run. */
const awkward = [
  ["1e16", "10000000000000000", "-1.0E20", "1e21", "1e400", "-0", "0", "1", `"1"`, "null"],
  ["9007199254740992", "9007199254740993", `{"rawJSON":"9007199254740993"}`, "[ 18446744073709551615, 1e17 ]"],
  [`{"a":1,"b":2}`, `{"b":2,"a":1}`, `{"__proto__":1}`, `"__proto__"`, `{"toJSON":1}`, String.raw`"\ud800\n\u0000é"`],
  [nested(maxValueDepth), nested(maxValueDepth + 1), nested(2 * maxValueDepth - 1)]
].flat()

/** The awkward texts and seeded random ones. They share one cluster, which costs far more than a value. */
const texts = Effect.map(Arbitrary.sampleEffect(anyJson, { count: 20 }), (values) =>
  awkward.concat(values.map((value) => JSON.stringify(value, undefined, 1)))
)

/** How a workload stores a value, which is its own key where there are keys, and how it reads all of them back. */
interface Journey {
  readonly write: (text: string) => string
  readonly read: (ask: Ask, written: ReadonlyArray<string>) => Effect.Effect<ReadonlyArray<unknown>>
  /** The values that the read must return, in any order, given the written values as canonical texts. */
  readonly expected: (written: ReadonlyArray<string>) => ReadonlyArray<string>
}

type Ask = (body: string) => Effect.Effect<Body>

const setIn = (write: Journey["write"], field: string): Journey => ({
  write,
  read: (ask) => Effect.map(ask(`{"type":"read"}`), (reply) => reply[field] as ReadonlyArray<unknown>),
  expected: (written) => [...new Set(written)]
})

const readKeys: Journey["read"] = (ask, written) =>
  Effect.map(ask(`{"type":"txn","txn":[${written.map((text) => `["r",${text},null]`).join(",")}]}`), (reply) =>
    (reply["txn"] as ReadonlyArray<ReadonlyArray<unknown>>).map(([, , value]) => value)
  )

const journeys: { readonly [workload: string]: Journey } = {
  broadcast: setIn((text) => `{"type":"broadcast","message":${text}}`, "messages"),
  "g-set": setIn((text) => `{"type":"add","element":${text}}`, "value"),
  kafka: {
    write: (text) => `{"type":"send","key":"__proto__","msg":${text}}`,
    read: Effect.fnUntraced(function* (ask) {
      const records: Array<readonly [number, unknown]> = []
      for (let before = -1; before < records.length;) {
        before = records.length
        const reply = yield* ask(`{"type":"poll","offsets":{"__proto__":${(records.at(-1)?.[0] ?? -1) + 1}}}`)
        records.push(...(Object.values(reply["msgs"] as object)[0] ?? []))
      }
      return records.map(([, value]) => value)
    }),
    expected: (written) => written
  },
  "txn-rw-register": {
    write: (text) => `{"type":"txn","txn":[["w",${text},${text}]]}`,
    read: readKeys,
    expected: (written) => written
  },
  "txn-list-append": {
    write: (text) => `{"type":"txn","txn":[["append",${text},${text}]]}`,
    read: readKeys,
    expected: (written) => written.map((key) => `[${written.filter((text) => text === key).join(",")}]`)
  },
  "lin-kv": {
    write: (text) => `{"type":"write","key":${text},"value":${text}}`,
    read: (ask, written) =>
      Effect.forEach(written, (text) => Effect.map(ask(`{"type":"read","key":${text}}`), (reply) => reply["value"])),
    expected: (written) => written
  },
  echo: {
    write: (text) => `{"type":"echo","echo":${text}}`,
    read: (ask, written) =>
      Effect.forEach(written, (text) => Effect.map(ask(`{"type":"echo","echo":${text}}`), (reply) => reply["echo"])),
    expected: (written) => written
  }
}

/** The requests of these workloads have no field that takes any JSON. */
const withoutValues = new Set(["unique-ids", "g-counter", "pn-counter"])

const isValue = Schema.is(Value)

const canonical = (value: unknown) => canonicalText(value as Schema.Json)

describe.each(challenges.filter(({ workload }) => !withoutValues.has(workload)))(
  "the default of challenge $id",
  (challenge) => {
    const { expected, read, write } = journeys[challenge.workload]!
    const nodes = Math.min(challenge.flags.nodeCount, 2)

    const journey = Effect.fnUntraced(function* (all: ReadonlyArray<string>) {
      const cluster = yield* TestCluster.start(findStrategy(challenge)!.layer, { nodes, durability: "synced" })
      const [first, last] = [cluster.nodeIds[0]!, cluster.nodeIds.at(-1)!]
      const accepted = all.filter((text) => isValue(parseJson(text)))
      const readsAllAt = Effect.fnUntraced(function* (id: string) {
        const values = yield* read((body) => cluster.ask(id, body), accepted)
        assert.sameMembers(values.map(canonical), [...expected(accepted.map(parseJson).map(canonical))])
      })

      yield* TestClock.adjust("3 seconds")
      for (const text of all) {
        const reply = yield* cluster.ask(first, write(text))
        if (accepted.includes(text)) {
          assert.match(reply.type, /_ok$/, `${text}: ${JSON.stringify(reply["text"])}`)
        } else {
          isError(reply, 12, /Expected|^the request is nested deeper than 1000 levels$/)
        }
      }
      yield* TestClock.adjust("3 seconds")
      yield* readsAllAt(last)

      yield* Effect.forEach(cluster.nodeIds, cluster.crash)
      for (const id of cluster.nodeIds) {
        assert.strictEqual((yield* cluster.restart(id)).type, "init_ok")
      }
      yield* TestClock.adjust("5 seconds")
      yield* Effect.forEach(cluster.nodeIds, readsAllAt)
    })

    it.effect("keeps any JSON through its nodes and a restart, or refuses it on arrival", () =>
      Effect.flatMap(texts, journey)
    )
  }
)
