import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { Bundle } from "../cli/Bundle.ts"
import { temporaryDirectory } from "../cli/Printed.ts"
import { run } from "../cli/Process.ts"

const fixtures = `${import.meta.dirname}/../fixtures/explain/failures`

/** The output of `glomers test` with single spaces, for a challenge, a program and flags. `_` is a space in a flag. */
const test = Effect.fnUntraced(function* (command: string, folder = fixtures) {
  const [challenge, program, ...flags] = command.split(" ").map((word) => word.replace('""', "").replaceAll("_", " "))
  const own = ["--bin", `${folder}/${program}.mjs`, "--simulated", "--out", yield* temporaryDirectory]
  const seed = command.includes("--seed") ? [] : ["--seed", "0"]
  const { code, stderr, stdout } = yield* Effect.provide(
    run(["test", challenge!, ...own, ...seed, ...flags]),
    Bundle.layer
  )
  assert.oneOf(code, [0, 1], stderr)
  assert.notMatch(stdout, /:\n(\n|$| {2}\S.*:\n)/, "a heading is empty")
  return stdout.replaceAll(/ +/g, " ")
})

const crashes = "--nemesis crash --nemesis-interval 3 --nemesis-targets all"
const cuts = "--node-count 2 --nemesis partition --nemesis-targets one --nemesis-interval 3 --seed 1"

layer(NodeServices.layer, { excludeTestServices: true })("the terminal", (it) => {
  it.effect.each([
    {
      what: "totals that arrive and change nothing, and no loss in a run without faults",
      command: "4 counter-max --strict --time-limit 2",
      shows: [/n\d → n0 total \d+ ↻ the same \d\d more times/, /It needs no fault/],
      omits: /lost|did not arrive|acknowledg/i
    },
    {
      what: "gossip that is ignored in one step",
      command: "3b ignores-gossip --time-limit 3",
      shows: [
        /n0 → n1 all \[0\] ↻ the same 17 more times/,
        /with the value 0 that were sent to n1 before it answered, 18 arrived \(step 2\)/
      ],
      omits: /Every node had/
    },
    {
      what: "a message that holds the value as text",
      command: "3b joined-text --time-limit 3",
      shows: [/n0 → n1 \w+ "0"/],
      omits: /never sent|cannot have known/
    },
    {
      what: "the acknowledgement that empties an outbox, and no advice to resend",
      command: "3c ack-clears-all",
      shows: [
        /n0 → n4 tell 0 LOST: the link is cut/,
        /n4 → n0 got 38 n0.outbox.n4: \[0, 38\] → \[\]/,
        /The fault is needed/
      ],
      omits: /resen[dt]|acknowledgement|again until/
    },
    {
      what: "both messages that append a record",
      command: "5b log-echo --time-limit 1 --rate 100",
      shows: [/copy key="9" msg=1 n1.logs\[9\] = \[1\]\n.* send_ok 0 n1.logs\[9\]: \[1\] → \[1, 1\]/],
      omits: /different orders/
    },
    {
      what: "two requests that overlap on one node, and no hint about other nodes",
      command: "6a one-node-snapshot --strict --time-limit 1",
      shows: [/n0.state\[8\] is gone \(14\)/, /Two requests overlap on n0: step 2 arrives before step 1 is answered/],
      omits: /Hint: .*nodes/
    },
    {
      what: "the request at which a node hangs, and not that nothing was tested",
      command: "6a never-unlocks",
      shows: [/NEVER ANSWERED/, /n0 never answered the txn of step 2/],
      omits: /nothing was tested|would help/
    },
    {
      what: "the restart that loses a key, and what the crash left on the disk",
      command: `lin-kv kv-forgets --strict ${crashes} --time-limit 8`,
      shows: [
        /n\d crashes left on the disk of n\d: date.json/,
        /starts again n\d.data\[\d\] is gone/,
        /only from a disk/
      ],
      omits: /LOST/
    },
    {
      what: "a stale read of a counter that uses compare-and-set",
      command: "4 counter-cas --time-limit 2",
      shows: [/OUT OF DATE: the store has/, /That store may return old values/],
      omits: /over the/
    },
    {
      what: "no loss for a field whose number happens to be the missing amount",
      command: '4 counter-tagged --nemesis "" --time-limit 10 --rate 20 --seed 2',
      shows: [/has 1 node, 5 operations and no faults/],
      omits: /lost|did not arrive|The missing/i
    },
    {
      what: "the crash of a node on the way of a value, and the message that came before the topology",
      command: "3c retry-forever --strict --seed 4 --no-shrink --interventions 6.67_crash_n1",
      shows: [/── n1 crashes/, /── n1 starts again/, /tell 10 .*arrives while n1 starts, before its topology/],
      omits: /smallest/
    },
    {
      what: "that one operation and that crash are enough",
      command: "3c retry-forever --strict --seed 4 --interventions 6.67_crash_n1",
      shows: [
        /has 5 nodes, 1 operation and 1 fault/,
        /── n1 crashes/,
        /this includes the changes of step 7\n 7 .* tell 53 .*before its topology/
      ],
      omits: /cut off/
    },
    {
      what: "the offset that two sends got, and not the polls that follow from it",
      command: "5b log-copy --time-limit 3",
      shows: [
        /invalid\n inconsistent-offsets: Offset 0 of log "\d+" was given to several records/,
        /has 2 nodes, 3 operations and no faults/,
        /⇒ (offset=)?0 n0.logs\[\d+\] = /,
        /In the whole run:\n inconsistent-offsets: .*\n duplicate: /
      ],
      omits: /✗.* poll/
    },
    {
      what: "no anomaly for a durable counter that learns its peers' totals again after a restart",
      command:
        "4 durable-counter --strict --rate 100 --time-limit 5 --nemesis-interval 1 --availability 0 --nemesis crash " +
        "--nemesis-targets one,all --seeds 1..3",
      shows: [/3 of 3 valid/],
      omits: /went-back/
    },
    {
      what: "the lost message that held a value as text, and the cut",
      command: `3b encoded ${cuts} -- sends-once text`,
      shows: [/── n0 is cut off from n1/, /tell "10" LOST: the link is cut/, /n1 cannot have known of step 2/],
      omits: /never sent/
    },
    {
      what: "the commit that is never answered",
      command: "5a commit-hangs --time-limit 2 --rate 50",
      shows: [
        /commit_offsets .* NEVER ANSWERED/,
        /never answered the commit_offsets of step 4, so the poll .* did not succeed/
      ],
      omits: /no poll returned it/
    },
    {
      what: "the answers of a store that a node ignores",
      command: "4 counter --time-limit 2 -- cache",
      shows: [/n0 → seq-kv read "sum" ⇒ 1/, /n0 read ⇒ 0 WRONG: Expected 1/],
      omits: /cannot have known/
    },
    {
      what: "the fault and the lost message of a counter without a timer",
      command: "4 counter --time-limit 2 -- no-timer",
      shows: [/── n0 is deaf to n1/, /n1 → n0 sums \{n1: 1\} LOST/],
      omits: /It needs no fault/
    },
    {
      what: "that an id is above 2^53",
      command: "2 rounded-ids --time-limit 1 --rate 20",
      shows: [/Hint: The id is above 2\^53\. Was it rounded/],
      omits: /name of the node/
    },
    {
      what: "the last message before a node fell silent",
      command: "3b hangs",
      shows: [
        /has answered nothing since .* It had sent nothing since it received \{"type":"pass","message":0\} from n\d/
      ],
      omits: /invalid/
    },
    {
      what: "a few steps of a run that was not shrunk, and how many it leaves out",
      command: "3c ack-clears-all --no-shrink",
      shows: [
        /The steps that lead to it\. \d{3,} other steps are left out:/,
        /n0 → n4 tell 0 LOST/,
        /✗ 1\d .*\s+WRONG: 0 is missing/
      ],
      omits: /smallest/
    }
  ])("shows $what", ({ command, omits, shows }) =>
    Effect.gen(function* () {
      const output = yield* test(command)
      shows.forEach((pattern) => assert.match(output, pattern))
      assert.notMatch(output, omits)
    })
  )

  it.effect("names no fault in the summary of several seeds, because the failure may not need it", () =>
    Effect.gen(function* () {
      const output = yield* test("4 mistakes --time-limit 1 --no-shrink --seeds 1..2 -- sends-delta-once")
      assert.match(output, /final-read-unacceptable.* expected \d+\.\n/)
      assert.notMatch(output, /deaf|cut off/)
    })
  )

  it.effect("blames only a write that replaced another value", () =>
    Effect.gen(function* () {
      const output = yield* test("4 same-write --time-limit 2 --no-shrink --seeds 1..4")
      const blamed = [...output.matchAll(/wrote "(n\d)" = (\d+) to seq-kv over the (\d+) that (n\d)/g)]
      assert.lengthOf(blamed, 4)
      for (const [sentence, owner, written, replaced, writer] of blamed) {
        // An addition is lost when a peer's backup replaces a higher sum of the key's owner.
        assert.isTrue(writer === owner && Number(written) < Number(replaced), sentence)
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
      const [smallest = ""] = (yield* test(`4 node --time-limit ${seconds}`, folder)).split("In the whole run")
      assert.match(smallest, /wrote "total" = \d+ to seq-kv over the [1-9]\d* that/)
      assert.notMatch(smallest, /OUT OF DATE.*\n.*✗/)
    })
  )
})
