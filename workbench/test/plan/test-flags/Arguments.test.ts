import { assert, describe, it } from "@effect/vitest"
import { parameters as check } from "../../../cli/commands/check/command.ts"
import { parameters as compare } from "../../../cli/commands/compare/command.ts"
import { parameters as doc } from "../../../cli/commands/doc/command.ts"
import { parameters as init } from "../../../cli/commands/init/command.ts"
import { parameters as maelstrom } from "../../../cli/commands/maelstrom/command.ts"
import { parameters as node } from "../../../cli/command-flags/nodeParameters.ts"
import * as Arguments from "../../../plan/test-flags/Arguments.ts"
import { parameters as play } from "../../../cli/commands/play/command.ts"
import { parameters as replay } from "../../../cli/commands/replay/command.ts"
import { parameters as sweep } from "../../../cli/commands/sweep/command.ts"
import { parameters as test } from "../../../cli/command-flags/testParameters.ts"
import { declaredFlags } from "../../support/cli/command-flags/flagNames.ts"

const words = (text: string) => text.split(" ")

describe("passThrough", () => {
  it.each([
    ["maelstrom 4", "maelstrom 4 --"],
    ["maelstrom 4 --rate 50", "maelstrom 4 -- --rate 50"],
    ["maelstrom 4 -- --rate 50", "maelstrom 4 -- --rate 50"],
    ["maelstrom 4 --rate 50 -- --json", "maelstrom 4 -- --rate 50 --json"],
    ["maelstrom --strategy tree 3d --log-stderr", "maelstrom --strategy tree 3d -- --log-stderr"],
    ["maelstrom 3d --rate 5 --strategy tree --json x", "maelstrom 3d --strategy tree --json -- --rate 5 x"],
    ["maelstrom 3d --out=here --rate=5 --no-json", "maelstrom 3d --out=here --no-json -- --rate=5"],
    ["maelstrom 3d --json=true --out", "maelstrom 3d --json=true --out --"],
    ["maelstrom 3d --log-level debug -h", "maelstrom 3d --log-level debug -h --"],
    ["maelstrom --rate 5 3d", "maelstrom --rate 5 -- 3d"]
  ])("turns %s into %s", (given, parsed) => {
    assert.deepStrictEqual(Arguments.passThrough(words(given)), words(parsed))
  })

  it.each(["", "test 3d --rate 5", "node 1", "--help", "test maelstrom --wat"])("leaves %s alone", (given) => {
    assert.deepStrictEqual(Arguments.passThrough(words(given)), words(given))
  })
})

describe("explicit", () => {
  it.each([
    ["test --json 1", "test --json=true 1"],
    ["test 1 --strict --no-json --rate 5", "test 1 --strict=true --json=false --rate 5"],
    ["test 1 --no-ssh --json=false", "test 1 --no-ssh=true --json=false"],
    ["test -wecho --bin x -nn7 -w kafka -w=echo -h", "test -w=echo --bin x -n=n7 -w kafka -w=echo -h"],
    ["test 1 -rate 5 --latency -5", "test 1 ---rate 5 --latency -5"],
    ["test 1 --bin x -- --json 1 -rate", "test 1 --bin x -- --json 1 -rate"]
  ])("turns %s into %s", (given, parsed) => {
    assert.deepStrictEqual(Arguments.explicit(words(given)), words(parsed))
  })
})

describe("lastOfEach", () => {
  it.each([
    ["test 1 --rate 5 --latency 10 --rate 7", "test 1 --latency 10 --rate 7"],
    ["test --rate=5 1 --rate 7 --json=true --json=false", "test 1 --rate 7 --json=false"],
    ["test --node a --node b -n c -w echo --workload kafka", "test --node a --node b -n c --workload kafka"],
    ["check --workload echo x -w=kafka y", "check x -w=kafka y"],
    ["test -h 1 -h --rate 5", "test 1 -h --rate 5"],
    ["test 1 --bin x -- --rate 1 --rate 2", "test 1 --bin x -- --rate 1 --rate 2"],
    ["test 1 --bin x --", "test 1 --bin x --"]
  ])("turns %s into %s", (given, parsed) => {
    assert.deepStrictEqual(Arguments.lastOfEach(words(given)), words(parsed))
  })
})

describe("values", () => {
  it("returns the values of each flag in order", () => {
    const line = "-w kafka --rate 5 --log-stderr --node a --rate=6 -wecho --no-ssh --node b -- --rate 7"
    assert.deepStrictEqual(
      Object.fromEntries(Arguments.values(words(line))),
      Object.fromEntries([
        ["-w", ["kafka", "echo"]],
        ["--rate", ["5", "6"]],
        ["--log-stderr", ["true"]],
        ["--node", ["a", "b"]],
        ["--no-ssh", ["true"]]
      ])
    )
  })
})

describe("plainNode", () => {
  it.each([
    ["node 3d", { challenge: "3d", strategy: undefined }],
    ["node 3d --strategy tree", { challenge: "3d", strategy: "tree" }],
    ["node 9z", { challenge: "9z", strategy: undefined }]
  ])("reads %s", (given, plain) => {
    assert.deepStrictEqual(Arguments.plainNode(words(given)), plain)
  })

  it.each([
    "node",
    "node 3d tree",
    "node 3d --strategy",
    "node 3d --strategy=tree",
    "node --strategy tree 3d",
    "node 6c --abort-rate 0.1",
    "node 3d --strategy tree --abort-rate 0.1",
    "list 3d"
  ])("leaves %s to the command line", (given) => {
    assert.isUndefined(Arguments.plainNode(words(given)))
  })
})

describe("isNode", () => {
  it.each([
    ["node", true],
    ["node 3d --strategy=tree", true],
    ["test node", false],
    ["maelstrom 3d -- node 3d", false]
  ])("decides whether %s runs a node: %s", (given, is) => {
    assert.strictEqual(Arguments.isNode(words(given)), is)
  })

  it("is false without a command", () => {
    assert.isFalse(Arguments.isNode([]))
  })
})

describe("operands", () => {
  it.each([
    ["test 3d --rate 5", "3d", "3d", ""],
    ["test 3d --bin x -- a --b", "3d a --b", "3d", "a --b"],
    ["test -w echo --bin x -- a", "a", "", "a"],
    ["test 3d --bin x --", "3d", "3d", ""],
    ["test 3d --bin x -- a -- b", "3d a -- b", "3d", "a -- b"]
  ])("splits the operands of %s at the --", (given, positional, before, behind) => {
    assert.deepStrictEqual(Arguments.operands(words(given), words(positional).filter(Boolean)), {
      operands: words(before).filter(Boolean),
      trailing: words(behind).filter(Boolean)
    })
  })
})

describe("the flags that are known without effect/cli", () => {
  // The flags that effect/cli adds to every command.
  const fromEffect = new Set(["--completions", "--log-level", "--help", "-h", "--version", "--wizard"])
  const own = (flags: ReadonlySet<string>) => [...flags].filter((flag) => !fromEffect.has(flag))

  it("match the flags of the maelstrom command", () => {
    const flags = declaredFlags(maelstrom)
    const named = (isBoolean: boolean) =>
      flags
        .filter(({ primitiveType }) => (primitiveType._tag === "Boolean") === isBoolean)
        .map(({ name }) => `--${name}`)
    assert.sameMembers(own(Arguments.maelstromFlags.switches), named(true))
    assert.sameMembers(own(Arguments.maelstromFlags.withValue), named(false))
  })

  it("include the switches of all commands, and no command gives such a switch a value", () => {
    const flags = [check, compare, doc, init, maelstrom, node, play, replay, sweep, test].flatMap(declaredFlags)
    const named = (isBoolean: boolean) =>
      flags
        .filter(({ primitiveType }) => (primitiveType._tag === "Boolean") === isBoolean)
        .map(({ name }) => `--${name}`)
    assert.sameMembers([...Arguments.switches], [...new Set(named(true))])
    assert.deepStrictEqual(
      named(false).filter((flag) => Arguments.switches.has(flag)),
      []
    )
    assert.sameMembers([...Arguments.shortFlags], [...new Set(flags.flatMap(({ aliases }) => aliases))])
  })
})
