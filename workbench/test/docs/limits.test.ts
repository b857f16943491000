/** Compares the figures of the manual's limits with the constants of the code. */
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { assert, describe, it } from "@effect/vitest"
import { Duration } from "effect"
import * as Replicated from "../../../src/challenges/5-log/alternatives/replicated.ts"
import { official } from "../../../src/challenges/Official.ts"
import * as Poll from "../../../src/challenges/shared/Poll.ts"
import * as Ticks from "../../../src/challenges/shared/Ticks.ts"
import * as Limits from "../../../src/protocol/Limits.ts"
import { WaitTimeout } from "../../../src/services/Policy.ts"
import { maxCommandLength } from "../../../src/services/raft/Raft.ts"
import { defaultLimits as node } from "../../../src/services/shared/NodeLimits.ts"
import { succeedWithinSeconds } from "../../verification/swarm/Availability.ts"
import { arriveWithinSeconds } from "../../verification/swarm/Freshness.ts"
import { root } from "../support/sourceFiles.ts"
import * as Markdown from "../support/docs/Markdown.ts"

const timeout = Duration.toMillis(WaitTimeout.defaultValue())

describe("the figures are those of the code", () => {
  it("in the lists of limits", () => {
    const [, section] = read("docs/limits.md").split(/^## /m)
    const items = Array.from(section!.matchAll(/^- .*(\n  .*)*/gm), ([item]) => item)
    const expected = [
      // Sizes
      [Limits.maxRequestLength, Limits.maxRequestValues],
      [Limits.maxValueDepth, Limits.maxJsonDepth],
      [Limits.maxOperations, Limits.maxReadElements, Limits.maxAppends],
      [Limits.maxLineLength],
      [Limits.maxLineLength, Limits.maxLineLength - Limits.maxContentLength],
      [maxCommandLength],
      // Queues
      [node.waitingRequests, node.waitingCharacters],
      [node.startingRequests, timeout],
      [node.queuedRequests, timeout],
      [node.unwrittenRecords, node.unwrittenCharacters],
      [node.raftWaiters, timeout],
      [Replicated.format.unconfirmedRecords],
      // The delays of the schedule in `Ticks.ts` add up to two seconds.
      [Ticks.perMilli, 2_000],
      // Replies
      [Poll.sizes.pollRecordsPerLog, Poll.sizes.pollRecords, node.messageCharacters],
      [node.outputCharacters]
    ]
    assert.deepStrictEqual<unknown>(
      items.map((item) => ({ item, figures: figuresIn(item) })),
      expected.map((figures, index) => ({ item: items[index], figures }))
    )
  })

  it("in the sentence on the items that a replica keeps", () => {
    const [sentence] = /the other nodes keep [^.]*/.exec(read("docs/replication.md"))!
    assert.deepStrictEqual(figuresIn(sentence), [node.retainedItems, node.retainedCharacters])
  })

  it("in the sentence on the transfer of Raft's snapshots", () => {
    const [sentence] = /Raft's leader sends [^.]*/.exec(read("docs/durability.md"))!
    assert.deepStrictEqual(figuresIn(sentence), [node.raftWindowCharacters, node.raftItems * node.raftMessagesAhead])
  })

  it("in the table of recovery", () => {
    assert.deepStrictEqual(figuresOfColumn("docs/durability.md", "Within"), [
      [1_000 * succeedWithinSeconds],
      [1_000 * arriveWithinSeconds]
    ])
  })

  it("in the table of the official limits of broadcast", () => {
    assert.deepStrictEqual(
      figuresOf("docs/3-broadcast.md", ["Limits"]).filter(({ figures }) => figures.length > 0),
      (["3d", "3e"] as const).map((what) => ({ what, figures: Object.values(official[what].limits) }))
    )
  })
})

/** The first cell of each row in a page's tables, and the figures in some of its other cells. */
const figuresOf = (page: string, columns: ReadonlyArray<string>) =>
  Markdown.rows(read(page), columns[0]!).map((row) => ({
    what: Object.values(row)[0],
    figures: figuresIn(columns.map((column) => row[column]).join(" "))
  }))

const figuresOfColumn = (page: string, column: string) => figuresOf(page, [column]).map((row) => row.figures)

/** The figures in a text, with their {@link units} multiplied out. Codes of errors and names such as 5b are left out. */
const figuresIn = (text: string): ReadonlyArray<number> =>
  Array.from(
    text.matchAll(/(?<![\w,]|[Ee]rror\s)(\d+(?:,\d{3})*)\b(?:\s(\w+))?/g),
    ([, digits, unit = ""]) => Number(digits!.replaceAll(",", "")) * (units[unit] ?? 1)
  )

/** Times are compared in milliseconds. */
const units: Readonly<Record<string, number>> = { Ki: 2 ** 10, Mi: 2 ** 20, GiB: 2 ** 30, s: 1_000 }

const read = (page: string): string => readFileSync(join(root, page), "utf8")
