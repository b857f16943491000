import { readFileSync } from "node:fs"
import { assert, describe, it } from "@effect/vitest"
import { Schema } from "effect"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import { admit, maxStarts, type Start } from "../../../cli/member/Admission.ts"
import type { Facts } from "../../../cli/member/Facts.ts"
import { type NodeRecord, Stored } from "../../../cli/member/NodeRecord.ts"
import { broken, searchRestores } from "../../support/cli/member/restores.ts"
import { type Design, design, search } from "../../support/cli/member/slips.ts"

const raft = { kind: "raft", size: 3 } as const
const replica = { kind: "replica", size: 3 } as const
const single = { kind: "local", size: 1 } as const

/** The sentence of the manual for each exception that the search may need. */
const sentences: Record<string, string> = {
  "the mark": "You have marked the folder as `replaced`",
  "a write that was not reported": "The server learns of a write up to ten seconds late",
  "a restored server": "The server and the folder were both restored",
  "a lost server": "The server has lost its store",
  "a replica refills": "A replica refills from a peer",
  "a restored server knows other data": "a restored server remembers another folder",
  "another origin": "Raft never joins two histories"
}

const withFacts = (change: (facts: Facts) => Partial<Facts>): Partial<Design> => ({
  admit: (facts) => admit({ ...facts, ...change(facts) })
})

const withStarts = (change: (start: NodeRecord["starts"][number]) => typeof start) =>
  withFacts(({ folder, recorded }) => ({
    recorded: recorded && { ...recorded, starts: recorded.starts.map(change) },
    folder: { ...folder, record: folder.record && { ...folder.record, starts: folder.record.starts.map(change) } }
  }))

describe("every sequence of six slips", () => {
  const manual = readFileSync(`${import.meta.dirname}/../../../docs/clusters.md`, "utf8").replaceAll(/\s+/g, " ")

  it.each([raft, replica, single, { kind: "replica", size: 1 } as const])(
    "keeps the data of a node of the kind $kind among $size, except as the manual says",
    (subject) => {
      const { exceptions, violations } = search(subject, 6)
      assert.deepStrictEqual([...violations], [])
      assert.includeMembers([...exceptions.keys()], ["the mark", "a lost server"])
      for (const exception of exceptions.keys()) {
        assert.include(manual, sentences[exception] ?? exception)
      }
    }
  )

  const [losing, lockingOut] = ["a node starts without acknowledged data", "the newest folder cannot start"]

  it.each([
    [
      "writes the server's record first",
      single,
      lockingOut,
      { steps: ["origin", "journal", "server", "folder", "mark"] }
    ],
    ["counts only starts", raft, losing, withStarts(({ id }) => ({ id, progress: 0 }))],
    ["lets a replica start without a peer", replica, losing, withFacts(() => ({ isPeerUp: true }))],
    ["ignores origins", raft, "Raft mixes two origins", withFacts(() => ({ history: undefined }))],
    [
      "knows a folder only on its host",
      single,
      lockingOut,
      withFacts(({ folder, recorded }) =>
        folder.record?.place === recorded?.place ? {} : { folder: { ...folder, record: undefined } }
      )
    ],
    ["keeps only the last start", single, lockingOut, { admit: (facts: Facts) => ({ ...admit(facts), starts: [] }) }]
  ] as const)("fails a design that %s", (_, subject, violation, mistake) => {
    assert.include([...search(subject, 6, { ...design, ...mistake }).violations.keys()], violation)
  })
})

describe("every assignment of folders to three nodes of Raft in a new cluster, in every order", () => {
  it("joins no two histories, and locks no right folder out", () => {
    assert.deepStrictEqual([...searchRestores(admit)], [])
  })

  const withRecord = (change: Partial<NodeRecord>) =>
    withFacts(({ folder }) => ({ folder: { ...folder, record: folder.record && { ...folder.record, ...change } } }))

  it.each([
    [
      "keeps a log without a command",
      broken.joins,
      { admit: (facts: Facts) => ({ ...admit(facts), isEmptied: false }) }
    ],
    ["displaces running nodes", broken.joins, withFacts(() => ({ isAnyRunning: false }))],
    ["displaces nodes with commands", broken.joins, withFacts(() => ({ peers: [] }))],
    ["never displaces an unused history", broken.locksOut, withFacts(() => ({ isAnyRunning: true }))],
    ["ignores the starts that peers know of", broken.misses, withRecord({ counts: {} })],
    ["ignores the node of a folder", broken.misses, withRecord({ node: null })]
  ] as const)("fails a design that %s", (_, violation, mistake) => {
    assert.isTrue(searchRestores(mistake.admit!, violation).has(violation))
  })
})

const record = (starts: NodeRecord["starts"]): NodeRecord => ({
  cluster: "c",
  servers: [],
  place: "here",
  kind: "raft",
  hasWrites: true,
  node: "n0",
  origins: ["c"],
  counts: {},
  starts
})
const admitted = (own: NodeRecord, recorded: NodeRecord) =>
  admit({
    node: NodeId.make("n0"),
    owner: undefined,
    cluster: { id: "c", size: 3 },
    history: undefined,
    recorded,
    peers: [],
    isPeerUp: false,
    isAnyRunning: false,
    folder: {
      path: "n0",
      isMarked: false,
      hasList: true,
      record: own,
      journals: { kind: "raft", hasWrites: true, progress: 0 },
      raft: { logs: ["raft.log"], hasCommands: true }
    }
  }) as Start

describe("a folder's record", () => {
  it("stays bounded, and keeps the server's start however many later starts crash", () => {
    const recorded = record([{ id: "first", progress: 0 }])
    let own = recorded
    for (let count = 0; count < maxStarts + 10; count++) {
      const { isKnown, starts } = admitted(own, recorded)
      assert.isTrue(isKnown)
      own = record([...starts, { id: String(count), progress: 0 }])
    }
    assert.lengthOf(own.starts, maxStarts + 1)
  })

  it.each([
    { origin: "first", origins: ["first"] },
    { origin: null, origins: ["c"] }
  ])("of version 1 with the origin $origin is read, and is written in version 2", ({ origin, origins }) => {
    const starts = [{ id: "old", progress: 3 }]
    const format = { name: "node", version: 1, since: "0.13.0" }
    const old = { format, cluster: "c", servers: [], origin, place: "here", kind: "raft", hasWrites: true, starts }
    const read = Schema.decodeUnknownSync(Stored)(old)
    assert.deepStrictEqual(read, { ...record(starts), node: null, origins })
    assert.nestedInclude(Schema.encodeSync(Stored)(read), { "format.version": 2 })
  })
})
