import { readFileSync } from "node:fs"
import { assert, describe, it } from "@effect/vitest"
import { bounds, ignoredFlags } from "../../../plan/test-flags/TestFlags.ts"
import { flagGroups } from "../../../cli/commands/test/command.ts"
import { parameters } from "../../../cli/command-flags/testParameters.ts"
import { names as services } from "../../../world/stores/Services.ts"
import { workloadNames } from "../../../workloads/Workloads.ts"
import { flagNames } from "../../support/cli/command-flags/flagNames.ts"

const read = (name: string) => readFileSync(`${import.meta.dirname}/../../../../${name}`, "utf8")

/** A list item of a page: the names that it begins with, and the text after them. */
interface Item {
  readonly names: ReadonlyArray<string>
  readonly text: string
}

/** The list items under a heading, up to the next heading. */
const list = (page: string, heading: string): ReadonlyArray<Item> => {
  const [, section = ""] = read(`workbench/docs/${page}.md`).split(`# ${heading}\n`)
  const items = section.split("\n## ")[0]!.replaceAll("\n  ", " ")
  return Array.from(items.matchAll(/^- ((?:`[^`]+`(?:, )?)+):? (.*)$/gm), ([, names = "", text = ""]) => ({
    names: names.replaceAll("`", "").split(", "),
    text
  }))
}

const namesOf = (items: ReadonlyArray<Item>) => items.flatMap(({ names }) => names)

/** The flags of `test` in maelstrom/core.clj and jepsen/cli.clj, of Maelstrom 0.2.4 and of its main branch alike. */
const maelstroms = [
  "--workload -w --bin --availability --consistency-models --key-count --latency --latency-dist --log-net-send",
  "--log-net-recv --log-stderr --max-txn-length --max-writes-per-key --node-count --nemesis --nemesis-interval --rate",
  "--topology --node -n --nodes --nodes-file --username --password --strict-host-key-checking --no-ssh",
  "--ssh-private-key --concurrency --leave-db-running --logging-json --test-count --time-limit --help -h"
].flatMap((line) => line.split(" "))

/** Compares names in any order. In order, a failure shows only those that differ. */
const assertSame = (listed: ReadonlyArray<string>, expected: ReadonlyArray<string>) =>
  assert.deepStrictEqual(listed.toSorted(), expected.toSorted())

describe("the page about Maelstrom", () => {
  const flags = list("differences-from-maelstrom", "Flags")

  it("lists every flag of Maelstrom", () => {
    assertSame(namesOf(flags), maelstroms)
  })

  it("marks the flags that are ignored", () => {
    assertSame(namesOf(flags.filter(({ text }) => text.startsWith("are ignored"))), [...flagNames(ignoredFlags)])
  })

  it("lists every workload and service", () => {
    assertSame(namesOf(list("differences-from-maelstrom", "Workloads")), [...workloadNames])
    assertSame(namesOf(list("differences-from-maelstrom", "Services")), [...services])
  })
})

describe("the help of glomers test", () => {
  it("has every flag that has an effect in one group", () => {
    const grouped = flagGroups.flatMap(({ main, others }) => `${main} ${others}`.trim().split(" "))
    assert.sameMembers(
      [...grouped.map((name) => `--${name}`), ...flagNames(ignoredFlags)],
      flagNames(parameters).filter((name) => name.startsWith("--"))
    )
  })
})

describe("the page of commands", () => {
  it("lists every command", () => {
    const commands = Array.from(
      read("workbench/test/cli/surface.txt").matchAll(/^glomers (\S+)$/gm),
      ([, name]) => name!
    )
    assertSame(namesOf(list("commands", "Commands")), commands)
  })

  it("lists every flag of glomers test that Maelstrom lacks", () => {
    // effect/cli adds `--help` to every command.
    assertSame([...maelstroms, ...namesOf(list("commands", "Flags"))], [...flagNames(parameters), "--help", "-h"])
  })

  it("states the bounds of numeric flags", () => {
    assertSame(
      list("commands", "Bounds").flatMap(({ names, text }) => names.map((flag) => `${flag} ${text}`)),
      Object.entries(bounds).map(([flag, { min, max }]) => `--${flag} ${min} to ${max}`)
    )
  })
})
