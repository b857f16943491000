import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect, FileSystem, Schema } from "effect"
import * as Finding from "../../checkers/findings/Finding.ts"
import type { Evidence } from "../../explain/Evidence.ts"
import * as EvidenceText from "../../explain/EvidenceText.ts"
import * as TestReport from "../../plan/TestReport.ts"
import { invoke } from "../support/cli/Invocation.ts"
import { temporaryDirectory } from "../support/cli/Printed.ts"
import { withoutThreads } from "../support/cli/withoutThreads.ts"
import { claimOf, noteOf } from "../support/explain/claims.ts"
import { hintOf } from "../support/explain/mistakes.ts"
import { programNamed } from "../support/nodes/programs.ts"

/** The output and the reports of `glomers test` for a challenge, a program and flags. `_` is a space in a flag. */
const test = Effect.fnUntraced(function* (command: string, folder?: string) {
  const [challenge, program, ...flags] = command.split(" ").map((word) => word.replace('""', "").replaceAll("_", " "))
  const [fileSystem, out] = [yield* FileSystem.FileSystem, yield* temporaryDirectory]
  const own = [
    "--bin",
    folder === undefined ? programNamed(program!) : `${folder}/${program}.mjs`,
    "--simulated",
    "--out",
    out
  ]
  const seed = command.includes("--seed") ? [] : ["--seed", "0"]
  const { code, stderr, stdout } = yield* withoutThreads(out)(invoke(["test", challenge!, ...own, ...seed, ...flags]))
  assert.oneOf(code, [0, 1], stderr)
  assert.notMatch(stdout, /:\n(\n|$| {2}\S.*:\n)/, "a heading is empty")
  const files = yield* fileSystem.readDirectory(out, { recursive: true })
  const reports = yield* Effect.forEach(
    files.filter((file) => /seed-\d+\/results\.json$/.test(file)),
    (file) => Effect.flatMap(fileSystem.readFileString(`${out}/${file}`), Schema.decodeEffect(TestReport.Line))
  )
  return { code, reports, stdout }
})

const stepsOf = ({ explanation }: Evidence) =>
  explanation!.steps.map(({ answer, changes, event, isWrong, message, node, notes, repeats }) => ({
    src: message?.src,
    dest: message?.dest,
    type: message?.type,
    text: message?.text,
    fate: message?.fate,
    event: event?.kind,
    links: event?.links,
    at: event?.nodes.join() ?? node,
    answer: answer?.text,
    changes,
    notes: notes.map(noteOf),
    repeats,
    isWrong
  }))

/** The problem whose steps the terminal prints. `causes` and `printed` are about the problems of the whole run. */
const shown = Effect.fnUntraced(function* (command: string, folder?: string) {
  const { reports, stdout } = yield* test(command, folder)
  const { anomalies, smallest, warnings } = reports[0]!
  const evidence = smallest?.evidence ?? anomalies[0]!
  assert.include(stdout, EvidenceText.lines(evidence).join("\n"))
  const steps = stepsOf(evidence)
  // The names of the nodes are the subject of the tests of `findSmallest`.
  const claims = evidence.explanation!.facts.map(claimOf).filter(({ kind }) => kind !== "renamed")
  return {
    name: evidence.name,
    size: smallest && [smallest.nodes, smallest.operations, smallest.faults],
    isMinimal: smallest?.isMinimal,
    isLarge: evidence.explanation!.leftOut >= 100,
    steps,
    wrong: steps.flatMap(({ isWrong, type }) => (isWrong ? type! : [])),
    isLossy: steps.some(({ fate }) => fate === "lost"),
    claims,
    facts: claims.map(({ kind }) => kind),
    hint: hintOf(evidence)?.kind,
    cause: evidence.cause,
    causes: [...new Set([evidence, ...anomalies, ...warnings].flatMap(({ cause }) => cause?.kind ?? []))],
    printed: anomalies.flatMap((each) => (stdout.includes(EvidenceText.headline(each)) ? each.name : []))
  }
})

const crashes = "--nemesis crash --nemesis-interval 3 --nemesis-targets all"
const cuts = "--node-count 2 --nemesis partition --nemesis-targets one --nemesis-interval 3 --seed 1"

layer(NodeServices.layer, { excludeTestServices: true })("the terminal", (it) => {
  // `is` names whole values, and `has` their parts.
  it.effect.each([
    {
      what: "totals that arrive and change nothing, and no loss in a run without faults",
      command: "4 takes-greatest-total --strict --time-limit 2",
      is: { facts: ["faultless", "reached"], hint: undefined, isLossy: false },
      has: { steps: [{ dest: "n0", text: "total 4", repeats: 19, notes: [{ kind: "same", count: "19" }] }] }
    },
    {
      what: "gossip that is ignored in one step",
      command: "3b ignores-gossip --time-limit 3",
      is: { facts: ["faultless", "arrived"], hint: "arrived" },
      has: {
        steps: [{ src: "n0", dest: "n1", text: "all [0]", repeats: 17 }],
        claims: [{ node: "n1", value: 0, counts: [{ fate: "arrived", count: 18, steps: [1] }] }]
      }
    },
    {
      what: "a message that holds the value as text",
      command: "3b sends-values-as-text --time-limit 3",
      is: { facts: ["faultless", "reached"] },
      has: { steps: [{ src: "n0", dest: "n1", text: 'tell "0"' }] }
    },
    {
      what: "the acknowledgement that empties an outbox, and no advice to resend",
      command: "3c ack-clears-outbox",
      is: { facts: ["needed", "absent"], hint: "lost" },
      has: {
        steps: [
          { src: "n0", dest: "n4", text: "tell 0", notes: [{ kind: "cut" }] },
          { src: "n4", text: "got 38", changes: [{ node: "n0", name: "outbox.n4", before: "[0, 38]", after: "[]" }] }
        ]
      }
    },
    {
      what: "both messages that append a record",
      command: "5b appends-twice --time-limit 1 --rate 100 --seed 1",
      is: { facts: ["faultless"], hint: undefined },
      has: {
        steps: [
          { text: 'copy key="9" msg=1', changes: [{ node: "n1", text: "logs[9] = [1]" }] },
          { text: "send_ok 0", changes: [{ node: "n1", name: "logs[9]", before: "[1]", after: "[1, 1]" }] }
        ]
      }
    },
    {
      what: "two requests that overlap on one node, and no hint about other nodes",
      command: "6a stores-old-snapshot --strict --time-limit 1",
      is: { facts: ["faultless", "overlap"], hint: undefined },
      has: {
        steps: [{ changes: [{ node: "n0", text: "state[12] is gone (13)" }] }],
        claims: [{ node: "n0", steps: [1, 0] }]
      }
    },
    {
      what: "the request at which a node hangs, and not that nothing was tested",
      command: "6a keeps-lock-after-read",
      is: { facts: ["faultless", "unanswered"], printed: ["unavailable"], causes: ["silent-node"] },
      has: { steps: [{ notes: [{ kind: "unanswered" }] }], claims: [{ node: "n0", type: "txn", steps: [1] }] }
    },
    {
      what: "the restart that loses a key, and what the crash left on the disk",
      command: `lin-kv loads-wrong-file --strict ${crashes} --time-limit 8`,
      is: { facts: ["needed", "erased"], isLossy: false },
      has: {
        steps: [
          { event: "crash", notes: [{ kind: "disk", files: String.raw`date.json: "{\"1\":2}"` }] },
          { event: "restart", changes: [{ text: "data[1] is gone (2)" }] }
        ],
        claims: [{ node: "n0", writes: [0] }]
      }
    },
    {
      what: "a stale read of a counter that uses compare-and-set",
      command: "4 reads-without-sync --time-limit 2",
      is: { causes: ["stale-read"], hint: "stale-read" },
      has: { steps: [{ notes: [{ kind: "stale", value: "1" }] }] }
    },
    {
      what: "no hint about sending if the value has reached a node that hangs",
      command: "3b acknowledges-and-keeps-lock --strict --time-limit 2 --no-shrink",
      is: { name: "lost", facts: ["absent"], hint: undefined, causes: ["silent-node"] }
    },
    {
      what: "no loss for a field whose number happens to be the missing amount",
      command: '4 skips-fifth-addition --nemesis "" --time-limit 10 --rate 20 --seed 2',
      is: { size: [1, 5, 0], facts: ["faultless"], isLossy: false }
    },
    {
      what: "the crash of a node on the way of a value, and the message that came before the topology",
      command: "3c forgets-neighbours --strict --seed 4 --no-shrink --interventions 6.67_crash_n1",
      is: { size: undefined },
      has: {
        steps: [
          { event: "crash", at: "n1" },
          { event: "restart", at: "n1" },
          { text: "tell 10", notes: [{ kind: "early", node: "n1", type: "topology" }] }
        ]
      }
    },
    {
      what: "that one operation and that crash are enough",
      command: "3c forgets-neighbours --strict --seed 4 --interventions 6.67_crash_n1",
      is: { size: [5, 1, 1], isMinimal: true },
      has: {
        steps: [
          { event: "crash", at: "n1" },
          { event: "restart", notes: [{ kind: "merged", step: "7" }] },
          { text: "tell 53", notes: [{ kind: "early", type: "topology" }] }
        ]
      }
    },
    {
      what: "the offset that two sends got, and not the polls that follow from it",
      command: "5b all-nodes-assign-offsets --time-limit 3",
      is: {
        name: "inconsistent-offsets",
        size: [2, 2, 0],
        wrong: ["send", "send"],
        printed: ["inconsistent-offsets", "int-nonmonotonic-poll", "duplicate", "int-poll-skip"]
      },
      has: { steps: [{ answer: "offset=0", changes: [{ node: "n0", text: "logs[6] = [4]" }] }] }
    },
    {
      what: "the lost message that held a value as text, and the cut",
      command: `3b encodings ${cuts} -- sends-once text`,
      is: { facts: ["needed", "unaware"] },
      has: {
        steps: [
          {
            event: "cut",
            links: [
              ["n0", "n1"],
              ["n1", "n0"]
            ]
          },
          { text: 'tell "10"', notes: [{ kind: "cut" }] }
        ],
        claims: [{ node: "n1", steps: [1], counts: [{ fate: "lost", count: 1 }] }]
      }
    },
    {
      what: "the commit that is never answered",
      command: "5a keeps-commit-lock --time-limit 2 --rate 50",
      is: { name: "unseen", facts: ["faultless", "unanswered"] },
      has: {
        steps: [{ type: "commit_offsets", notes: [{ kind: "unanswered" }] }],
        claims: [{ type: "commit_offsets", f: "poll", steps: [3] }]
      }
    },
    {
      what: "the answers of a store that a node ignores",
      command: "4 ignores-stored-total --time-limit 2",
      is: { facts: ["faultless"] },
      has: {
        steps: [
          { src: "n0", dest: "seq-kv", text: 'read "sum"', answer: "1" },
          { at: "n0", text: "read", answer: "0", notes: [{ kind: "wrong", remark: "Expected 1." }] }
        ]
      }
    },
    {
      what: "the fault and the lost message of a counter without a timer",
      command: "4 gossips-without-timer --time-limit 2",
      is: { facts: ["needed", "unaware"] },
      has: {
        steps: [
          { event: "cut", links: [["n1", "n0"]] },
          { src: "n1", dest: "n0", text: "sums {n1: 1}", fate: "lost" }
        ]
      }
    },
    {
      what: "that an id is above 2^53",
      command: "2 rounds-ids --time-limit 1 --rate 20",
      is: { hint: "rounded" }
    },
    {
      what: "a few steps of a run that was not shrunk, and how many it leaves out",
      command: "3c ack-clears-outbox --no-shrink",
      is: { size: undefined, isLarge: true },
      has: {
        steps: [
          { src: "n0", dest: "n4", text: "tell 0", fate: "lost" },
          { isWrong: true, notes: [{ kind: "wrong", remark: "0 is missing." }] }
        ]
      }
    }
  ])("shows $what", ({ command, has = {}, is }) =>
    Effect.gen(function* () {
      const problem = yield* shown(command)
      assert.deepInclude<object>(problem, { causes: [], ...is })
      assert.containSubset(problem, has)
      assert.isBelow(problem.steps.length, 20)
    })
  )

  it.effect("shows no anomaly for a durable counter that learns its peers' totals again after a restart", () =>
    Effect.gen(function* () {
      const { code, stdout } = yield* test(
        "4 durable-counter --strict --rate 100 --time-limit 5 --nemesis-interval 1 --availability 0 --nemesis crash " +
          "--nemesis-targets one,all --seeds 1..3"
      )
      assert.strictEqual(code, 0)
      assert.match(stdout, /3 of 3 valid/)
      assert.notInclude(stdout, "went-back")
    })
  )

  it.effect("keeps a node's backlog when it shrinks, although a smaller run fails by a stale read", () =>
    Effect.gen(function* () {
      const { cause, hint } = yield* shown("4 stores-too-slowly --time-limit 2 --recovery 1 --seed 5")
      assert.deepStrictEqual([cause?.kind, hint], ["backlog", "backlog"])
    })
  )

  it.effect("counts each crash of a smallest run, even if a nemesis still draws them", () =>
    Effect.gen(function* () {
      const flags =
        "--nemesis-targets all --nemesis-interval 2 --time-limit 5 --rate 10 --node-count 3 --availability 0"
      const out = yield* temporaryDirectory
      const command = ["test", "3e", "--nemesis", "crash", ...flags.split(" "), "--json", "--out", out]
      const { smallest } = JSON.parse((yield* withoutThreads(out)(invoke(command))).stdout)
      const crashed = stepsOf(smallest.evidence).flatMap(({ at, event }) => (event === "crash" ? at.split(",") : []))
      assert.strictEqual(smallest.faults, crashed.length)
    })
  )

  it.effect("shows the last message before a node fell silent", () =>
    Effect.gen(function* () {
      const { reports, stdout } = yield* test("3b keeps-lock-at-duplicate")
      const { valid, warnings } = reports[0]!
      assert.isTrue(valid)
      assert.containSubset(warnings[0]!.cause, { kind: "silent-node", next: { body: { type: "pass", message: 0 } } })
      assert.include(stdout, Finding.explanation(warnings[0]!)!)
    })
  )

  it.effect("names no fault in the summary of several seeds, because the failure may not need it", () =>
    Effect.gen(function* () {
      const { stdout: output } = yield* test("4 sends-delta-once --time-limit 1 --no-shrink --seeds 1..2")
      assert.match(output, /final-read-unacceptable.* expected \d+\.\n/)
      assert.notMatch(output, /deaf|cut off/)
    })
  )

  it.effect("blames only a write that replaced another value", () =>
    Effect.gen(function* () {
      const { reports, stdout } = yield* test("4 backs-up-old-total --time-limit 3 --no-shrink --seeds 3..6")
      const blamed = reports.flatMap(({ anomalies }) => anomalies.filter(({ cause }) => cause?.kind === "blind-write"))
      assert.lengthOf(blamed, 4)
      for (const evidence of blamed) {
        const { key, newer, older } = Object(evidence.cause)
        // An addition is lost when a peer's backup replaces a higher sum of the key's owner.
        assert.isTrue(key === `"${older.node}"` && Number(newer.value) < Number(older.value), `${evidence.message}`)
        assert.include(stdout, Finding.explanation(evidence)!)
      }
    })
  )

  it.effect.each([2, 3, 10])("keeps the lost update of the workshop's counter when it shrinks %d seconds", (seconds) =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const folder = yield* temporaryDirectory
      const workbench = `${import.meta.dirname}/../..`
      yield* fileSystem.copyFile(`${workbench}/pages/apps/workshop/nodes/shared-total.mjs`, `${folder}/node.mjs`)
      yield* fileSystem.copyFile(`${workbench}/cli/commands/init/templates/js/maelstrom.mjs`, `${folder}/maelstrom.mjs`)
      const { cause, steps } = yield* shown(`4 node --time-limit ${seconds}`, folder)
      assert.containSubset(cause, { kind: "blind-write", store: "seq-kv", key: '"total"' })
      assert.isAbove(Number(Object(cause).older.value), 0)
      assert.notDeepInclude(
        steps[steps.findIndex(({ isWrong }) => isWrong) - 1]!.notes.map(({ kind }) => kind),
        "stale"
      )
    })
  )
})
