import { assert, describe, it } from "@effect/vitest"
import { Array } from "effect"
import * as LongChecks from "./LongChecks.ts"
import * as Share from "./Share.ts"

const share = (number: number, ...changed: Array<string>) => ({ number, changed: () => changed })

const everyTurn = Array.range(0, Share.turns - 1)

/** The long checks that run in every turn if a file has changed. */
const alwaysDue = (...changed: Array<string>) =>
  Array.difference(
    LongChecks.all(),
    everyTurn.flatMap((number) => LongChecks.notDue(share(number, ...changed)))
  )

describe("the long gate", () => {
  it("runs every seed and every check", () => {
    const none = Share.fromVariables({})
    assert.deepStrictEqual(Share.tenth(none, Array.range(1, 50)), Array.range(1, 50))
    assert.deepStrictEqual(LongChecks.notDue(none), [])
  })
})

describe("the short gate", () => {
  it("runs a tenth of the seeds from an offset, within the long gate's range", () => {
    assert.deepStrictEqual(Share.tenth(share(1_007), Array.range(1, 50)), [8, 9, 10, 11, 12])
    assert.deepStrictEqual(Share.tenth(share(48), Array.range(1, 50)), [49, 50, 1, 2, 3])
  })

  it("runs one seed of a small sweep", () => {
    assert.deepStrictEqual(Share.tenth(share(4), [1, 2, 3]), [2])
  })

  it("runs each long check in exactly one turn, and the installation of the package in all turns", () => {
    const leftOut = everyTurn.flatMap((number) => LongChecks.notDue(share(number)))
    for (const check of LongChecks.all()) {
      const expected = check.endsWith("/installed.slow.test.ts") ? 0 : Share.turns - 1
      assert.lengthOf(
        leftOut.filter((each) => each === check),
        expected,
        check
      )
    }
  })

  it.each([
    ["workbench/nats/Bucket.ts", "workbench/test/nats/NatsStores.slow.test.ts"],
    ["workbench/testbed/NatsServer.ts", "workbench/test/nats/NatsStores.slow.test.ts"],
    ["workbench/test/nats/NatsNode.slow.test.ts", "workbench/test/nats/NatsNode.slow.test.ts"],
    ["src/services/storage/lock.ts", "test/services/storage/lock.slow.test.ts"],
    ["src/challenges/lin-kv/raft.ts", "workbench/test/challenges/lin-kv/mistakes.slow.test.ts"],
    ["workbench/checkers/SetChecker.ts", "workbench/test/checkers/oracles/oracles.slow.test.ts"],
    ["package-lock.json", "workbench/test/nix/run.sh"],
    ["action.yml", "workbench/test/action.slow.test.ts"]
  ])("after a change of %s, always runs %s", (changed, check) => {
    assert.notInclude(alwaysDue(), check)
    assert.include(alwaysDue(changed), check)
  })

  it("runs no further check after a change of the changelog", () => {
    assert.deepStrictEqual(alwaysDue("CHANGELOG.md"), alwaysDue())
  })

  it("refuses a share that is no number", () => {
    assert.throws(() => Share.fromVariables({ SHARE: "all" }), "SHARE must be a whole number")
  })
})
