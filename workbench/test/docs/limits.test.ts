/** Compares the figures in the manual's tables of limits with the constants of the code, row by row. */
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { assert, describe, it } from "@effect/vitest"
import { Duration } from "effect"
import * as Replicated from "../../../src/challenges/5-log/alternatives/replicated.ts"
import * as Cas from "../../../src/challenges/5-log/other-authors/cas.ts"
import * as Primary from "../../../src/challenges/5-log/other-authors/primary.ts"
import { official } from "../../../src/challenges/Official.ts"
import * as Poll from "../../../src/challenges/shared/Poll.ts"
import * as Ticks from "../../../src/challenges/shared/Ticks.ts"
import * as Limits from "../../../src/protocol/Limits.ts"
import { WaitTimeout } from "../../../src/services/Policy.ts"
import { maxCheapCharacters } from "../../../src/services/raft/Proposals.ts"
import { maxCommandLength } from "../../../src/services/raft/Raft.ts"
import * as Timing from "../../../src/services/raft/Timing.ts"
import { defaultLimits as node } from "../../../src/services/shared/NodeLimits.ts"
import { succeedWithinSeconds } from "../../verification/swarm/Availability.ts"
import { arriveWithinSeconds } from "../../verification/swarm/Freshness.ts"
import { bounds, idleCharacters } from "../../verification/swarm/Work.ts"
import { root } from "../support/sourceFiles.ts"
import * as Markdown from "../support/docs/Markdown.ts"

const timeout = Duration.toMillis(WaitTimeout.defaultValue())

describe("the figures are those of the code", () => {
  it("in the tables of limits", () => {
    assert.strictEqual(Primary.sizes.callsOfRequest, Cas.sizes.callsOfRequest)
    assertFigures("docs/limits.md", [
      // Requests and data
      [Limits.maxRequestLength],
      [Limits.maxRequestValues],
      [Limits.maxValueDepth],
      [Limits.maxOperations],
      [Limits.maxAppends],
      [Limits.maxReadElements],
      [Limits.maxLineLength],
      [Limits.maxLineLength, Limits.maxLineLength - Limits.maxContentLength],
      [node.waitingRequests, node.waitingCharacters],
      [maxCommandLength],
      // The delays of the schedule in `Ticks.ts` add up to two seconds.
      [Ticks.perMilli, 2_000],
      [Poll.sizes.pollRecordsPerLog, Poll.sizes.pollRecords, node.messageCharacters],
      // Input and output
      [Limits.maxJsonDepth],
      [node.startingRequests, node.waitingCharacters, timeout, timeout / 4],
      [node.outputCharacters, node.overfullCharacters, node.overfullCharacters, node.blockedMessages],
      [node.waitingCharacters, node.messageCharacters / 256],
      // Stores
      [node.queuedRequests, node.queuedCharacters, timeout],
      [node.messageCharacters],
      [Cas.sizes.callsOfRequest],
      [node.queuedRequests],
      // Journals
      [node.unwrittenRecords, node.unwrittenCharacters],
      // Replication
      [node.retainedItems, node.retainedCharacters, node.retainedCharacters],
      [node.earlyItems, node.retainedCharacters],
      [Replicated.format.unconfirmedRecords, node.unconfirmedItems],
      // Raft
      [node.raftWaiters],
      [node.raftWindowCharacters, node.raftWindowCharacters / 8, timeout],
      [node.raftItems, node.raftWindowCharacters],
      [node.raftEvents]
    ])
  })

  it("in the text beside the tables of journals, replication and Raft", () => {
    const retry = Duration.toMillis(Timing.standard.retry)
    const checkpoints = [node.journalRecords, node.journalCharacters, node.messageCharacters]
    const repetitions = [retry, maxCheapCharacters, 4 * retry]
    const snapshots = [node.raftSnapshotEntries, node.journalCharacters]
    const transfers = [node.raftWindowCharacters, node.raftItems * node.raftMessagesAhead]
    assert.deepStrictEqual(
      figuresIn(read("docs/limits.md").split("## Journals")[1]!.replaceAll(/^\|.*/gm, "")),
      [checkpoints, repetitions, snapshots, transfers].flat()
    )
  })

  it("in the tables of the swarm test's bounds on work and on recovery", () => {
    const { message, sent, sentUnderFaults, waiting, write } = bounds
    const work = [[sent, sentUnderFaults, idleCharacters], [waiting], [message, message], [write]]
    assert.deepStrictEqual(figuresOfColumn("docs/verification.md", "At most"), work)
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

/** `expected` has the figures of each row, in the order of the page. A difference is shown with the row's first cell. */
const assertFigures = (page: string, expected: ReadonlyArray<ReadonlyArray<number>>) => {
  const rows = figuresOf(page, ["Limit", "Past the limit"])
  assert.deepStrictEqual<unknown>(
    rows,
    expected.map((figures, index) => ({ what: rows[index]?.what, figures }))
  )
}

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
