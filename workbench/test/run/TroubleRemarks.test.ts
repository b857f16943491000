import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect, Schedule, Schema } from "effect"
import { join } from "node:path"
import { Node, OneWay, Rpc, Timers } from "../../../src/index.ts"
import { Echo } from "../../../src/protocol.ts"
import { NotSupported } from "../../../src/protocol/RpcError.ts"
import { Probe } from "../../../src/services/node/Probe.ts"
import { warnings } from "../../../test/support/warnings.ts"
import * as Troubles from "../../data/Troubles.ts"
import * as cluster from "../../exports/vitest/cluster.ts"
import * as simulate from "../../exports/vitest/simulate.ts"
import * as JudgedTest from "../../run/JudgedTest.ts"
import { withEvidence } from "../../run/judgeWithEvidence.ts"
import type { Nodes } from "../../run/Simulation.ts"
import { nodeOf, removeAll, write } from "../support/world/guests/programs.ts"

afterAll(removeAll)

const settings = { workload: "echo", nodeCount: 2, timeLimit: "1 second" } as const

/** The remarks on a run, which has to be valid. */
const remarksOf = Effect.fnUntraced(function* (nodes: Nodes<unknown>, more: Partial<JudgedTest.Settings> = {}) {
  const { options, record, result, workload } = yield* JudgedTest.run(nodes, { ...settings, ...more })
  assert.isTrue(result.valid)
  return withEvidence(workload, options, record, result).remarks
})

const Merge = Rpc.make("merge", { request: { text: Schema.String } })
const Tell = OneWay.make("tell", { text: Schema.String })

type Peer = Node["Service"]

/** An echo node that does something with its peer ten times a second. */
const talking = (
  talk: (node: Peer) => Effect.Effect<unknown, unknown>,
  register: (node: Peer) => Effect.Effect<void> = () => Effect.void
) =>
  Echo.toLayer(
    Effect.gen(function* () {
      const node = yield* Node
      yield* register(node)
      yield* (yield* Timers).recur("talk", Schedule.spaced("100 millis"), Effect.ignore(talk(node)))
      return { echo: Effect.succeed }
    })
  )

const calls = (node: Peer) => node.call(Merge, node.peers[0]!, { text: "" })
const tells = (node: Peer) => node.send(Tell, node.peers[0]!, { text: "x".repeat(5000) })
const handles = (node: Peer) =>
  Effect.andThen(
    node.handle(Merge, () => Effect.succeed({})),
    node.receive(Tell, () => Effect.void)
  )

const passesOn = (node: Peer) =>
  node.handle(Merge, () => Effect.fail(new NotSupported({ text: "no handler for merge_all" })))

/** The remarks on a program that logs a text, and then a number of further lines. */
const logging = (text: string, lines: number) => {
  const before = `console.error("starts\\n".repeat(50) + ${JSON.stringify(text)} + "\\nmore".repeat(${lines}))`
  return remarksOf({ program: write({ "node.mjs": nodeOf("echo", before) }) })
}

const noHandler = (type: string) => `A node has no handler for ${type}, which a peer sent.`

const makeContext = () => ({ task: { name: "echoes", file: { filepath: `${process.cwd()}/test/echo.test.ts` } } })

describe("a valid run", () => {
  it.effect.each([
    ["merge", calls],
    ["tell", tells]
  ] as const)("names the type %s if a peer has no handler for it", ([type, talk]) =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* remarksOf(talking(talk)), [noHandler(type)])
      assert.deepStrictEqual(yield* remarksOf(talking(talk, handles)), [])
    })
  )

  it.effect.each(["send(peer, body)", "call(peer, body).catch(() => {})"])(
    "names a missing handler on the library of a template: %s",
    (talk) => {
      const library = join(import.meta.dirname, "../../cli/commands/init/templates/js/maelstrom.mjs")
      const source = `import { Node } from ${JSON.stringify(library)}
        const [node, body] = [new Node(), { type: "news" }]
        node.on("echo", (_, { echo }) => (node.ids.forEach((peer) => node.${talk}), { echo }))
        node.run()`
      return Effect.map(remarksOf({ program: write({ "node.mjs": source }) }), (remarks) =>
        assert.deepStrictEqual(remarks, [noHandler("news")])
      )
    }
  )

  it.effect("has no remark if a handler passes on the error 10 of another call", () =>
    Effect.map(remarksOf(talking(calls, passesOn)), (remarks) => assert.deepStrictEqual(remarks, []))
  )

  it.effect("has no remark if a program refuses the probes of our library, or a message that no peer sent", () => {
    const source = `import { createInterface } from "node:readline"
      console.error("topology: error 10: topology is not supported")
      createInterface({ input: process.stdin }).on("line", (line) => {
        const { src, dest, body: { type, msg_id, echo } } = JSON.parse(line)
        const send = (to, body) => console.log(JSON.stringify({ src: dest, dest: to, body }))
        if (type === "echo") send(dest === "n0" ? "n1" : "n0", { type: "${Probe.type}", msg_id })
        if (type === "${Probe.type}") send(src, { type: "error", code: 10, text: "no handler for " + type, in_reply_to: msg_id })
        else if (type !== "error") send(src, { type: type + "_ok", in_reply_to: msg_id, echo })
      })`
    return Effect.map(remarksOf({ program: write({ "node.mjs": source }) }), (all) => assert.deepStrictEqual(all, []))
  })

  const traceback = 'Traceback (most recent call last):\n  File "/app/node.py", line 9, in run\nKeyError: 1'

  it.effect.each([0, 3000])("shows the exception that killed a thread, %i lines before the end of the log", (lines) =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* logging(`Exception in thread Thread-1:\n${traceback}`, lines), [
        "A thread or a task died. n0 logged: node.py:9: KeyError: 1"
      ])
      assert.deepStrictEqual(yield* logging(traceback, lines), [])
    })
  )

  it.effect.each(["thread 'main' panicked at main.rs:4:9:", "#<Thread:0x1 run> terminated with exception:"])(
    "has no remark on a node that answers every client, although it logs %s",
    (heading) =>
      Effect.map(logging(`${heading}\nnode.rb:5:in run: late (Late)`, 0), (all) => assert.deepStrictEqual(all, []))
  )

  const apart = { nemesis: ["partition"], seed: "5" } as const

  it.effect("says so if the nodes sent each other messages, and none arrived", () =>
    Effect.gen(function* () {
      const [remark, ...others] = yield* remarksOf(talking(tells, handles), apart)
      assert.match(remark!, /^No message between nodes arrived \(0 of \d+\), .* how a node handles tell\. /)
      assert.deepStrictEqual(others, [])
    })
  )

  it.effect.each([
    ["meet after a partition", talking(tells, handles), { ...apart, timeLimit: "10 seconds" }],
    ["send nothing", talking(() => Effect.void), apart],
    ["have all their messages under way", talking(tells, handles), { latency: "3 seconds" }]
  ] as const)("has no remark if the nodes %s", ([, nodes, more]) =>
    Effect.map(remarksOf(nodes, more), (remarks) => assert.deepStrictEqual(remarks, []))
  )

  it.live("warns once for all seeds in Vitest", () =>
    Effect.gen(function* () {
      const [printed, context] = [yield* warnings, makeContext()]
      yield* Effect.forEach(["1", "2"], (seed) => simulate.run(talking(calls), { ...settings, seed }, context))
      yield* simulate.run(talking(calls), { ...settings, ...apart }, context)
      yield* cluster.run(talking(tells), { size: 2, seed: "3" }, () => Effect.sleep("1 second"), context)
      assert.deepStrictEqual(
        printed.flat().map((warning) => String(warning).replace(/ \(0 of .*/, "")),
        [
          `Warning with seed 1: ${noHandler("merge")}`,
          "Warning with seed 5: No message between nodes arrived",
          `Warning with seed 3: ${noHandler("tell")}`
        ]
      )
    })
  )

  it.live("lets the nodes meet in the short run of Vitest", () =>
    Effect.gen(function* () {
      const printed = yield* warnings
      yield* simulate.run(talking(calls), { ...settings, ...apart, shortRun: "1 second" }, makeContext())
      assert.strictEqual(printed.flat()[0], `Warning with seed 5: ${noHandler("merge")}`)
    })
  )
})

it("a summary of several seeds has each trouble once, whatever its node and its counts are", () => {
  const remarks = [
    "A thread or a task died. n0 logged: KeyError: 1",
    "No message between nodes arrived (0 of 3)",
    noHandler("merge"),
    noHandler("tell")
  ]
  const later = [...remarks.map((remark) => remark.replace("n0", "n1").replace("3", "4")), "Another remark."]
  assert.deepStrictEqual([...remarks, ...later].filter(Troubles.makeIsNew()), remarks)
})
