import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import {
  fixture,
  hasLockStep,
  makeFolder,
  processesWith,
  python,
  repeats,
  test,
  until
} from "../../../support/world/guests/lockstep/probes.ts"

const { folder, write } = makeFolder()

describe.skipIf(!hasLockStep)("processes in lock step", () => {
  it.effect("send the same messages each time, although they use threads, clocks and chance", () =>
    Effect.gen(function* () {
      const ids = yield* repeats(python("threads"))
      const traces = ids.map((id) => JSON.parse(id)[2])
      assert.isAbove(new Set(traces.map(([order]) => order.join())).size, 1, "the order of threads varies")
      assert.closeTo(traces[0][1][0], Date.UTC(2026, 0, 1) / 1000, 5, "the clock is the simulator's")
      assert.notDeepEqual(yield* repeats(python("threads"), { seed: "2" }), ids)
    })
  )

  it.effect("refuse faults of disks, since their files are real", () =>
    Effect.gen(function* () {
      const { message } = yield* Effect.flip(test(python("plain"), { nemesis: ["disk"] }))
      assert.include(message, "uses the real disk even in simulated time")
    })
  )

  it.effect.each([
    { feature: "raise", problem: /^n\d exited with code 1, expected it to run until the test is over$/ },
    { feature: "timer", problem: /^n\d called setitimer, whose timer would run in real time; .* without --simulated$/ },
    { feature: "_Fork", problem: /^n\d started a child process/ },
    { feature: "child", problem: /^n\d started a child process, which would run in real time; .* without --simulated$/ }
  ])("end the test with the reason: $feature", ({ feature, problem }) =>
    Effect.gen(function* () {
      assert.match((yield* Effect.flip(test(python(feature)))).message, problem)
    })
  )

  it.effect("end when their flood is stopped", () =>
    Effect.gen(function* () {
      const mark = `${folder}/storm`
      const { record } = yield* test(python("storm", mark), { nodeCount: 1 })
      assert.strictEqual(record.stopped?.name, "endless-messages")
      yield* until(() => processesWith(mark).length === 0)
    })
  )

  it.effect("end if their launcher is killed, even if a script has started them", () =>
    Effect.gen(function* () {
      const mark = `${folder}/orphan`
      const program = write("kill", `#!/bin/sh\nenv -i sh -c "kill -9 $PPID; sleep 100; :" ${mark}\n:\n`)
      assert.include((yield* Effect.flip(test({ program }, { nodeCount: 1 }))).message, "was ended by SIGKILL")
      yield* until(() => processesWith(mark).length === 0)
    })
  )

  it.effect("may be started by a script that runs other commands first, even one that waits, and end with it", () =>
    Effect.gen(function* () {
      const program = write(
        "start",
        `#!/bin/sh\nsleep 0.1\nfeature=$(echo plain | cat)\n${fixture("probe.py")} $feature $1\n`
      )
      yield* repeats({ program, args: [folder] })
      yield* until(() => processesWith(folder).length === 0)
    })
  )
})
