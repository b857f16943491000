/** The invariants of Raft (figure 3.2 of Ongaro's thesis), checked after every step. */
// Vitest's assertions would take several times as long as the steps that they check.
import assert from "node:assert"
import type { Failure } from "../../../../src/services/raft/RaftEvent.ts"
import * as RaftLog from "../../../../src/services/raft/RaftLog.ts"
import type { Server } from "../../../../src/services/raft/ServerState.ts"

/** The part of a server's state before a step that is compared with the state after it. */
interface Before {
  readonly isLeader: boolean
  readonly term: number
  readonly last: RaftLog.Position
}

export const make = (size: number) => {
  const leaders = new Map<number, string>()
  /** The content of each entry and the term of the one before it, by its position. */
  const entries = new Map<string, string>()
  /** The term of each committed entry, by its index. */
  const committed: Array<number> = [0]
  const applied: Array<string> = []
  const everApplied = new Set<string>()
  const refused = new Set<string>()

  /** The last entry of each log when it was checked. While it is the same, so are all before it. */
  const seen = new WeakMap<Server, RaftLog.Entry | undefined>()

  const checkLog = (server: Server) => {
    const { log } = server
    if (seen.has(server) && seen.get(server) === log.entries.at(-1)) {
      return
    }
    seen.set(server, log.entries.at(-1))
    let previous = log.base.term
    for (const [offset, entry] of log.entries.entries()) {
      const position = `${log.base.index + 1 + offset} of term ${entry.term}`
      const identity = JSON.stringify([previous, entry.command, entry.request])
      assert.strictEqual(identity, entries.get(position) ?? identity, `log matching: entry ${position}`)
      entries.set(position, identity)
      previous = entry.term
    }
  }

  const checkCommitted = (server: Server, first: number, message: string) => {
    for (let index = Math.max(first, server.log.base.index); index < committed.length; index++) {
      assert.strictEqual(RaftLog.termAt(server.log, index), committed[index], `${message}: entry ${index}`)
    }
  }

  return {
    /** The length of the longest state that a client has seen. */
    shown: 0,

    onShown(length: number) {
      this.shown = Math.max(this.shown, length)
    },

    onApply(index: number, command: string) {
      assert.strictEqual(command, applied[index] ?? command, `state machine safety: command ${index}`)
      if (applied[index] === undefined) {
        assert.ok(!everApplied.has(command), `${command} is applied once`)
        assert.ok(!refused.has(command), `${command} has failed definitely, so it is never applied`)
        everApplied.add(command)
        applied[index] = command
      }
    },

    onFail(command: string, reason: Failure) {
      if (reason !== "in doubt") {
        assert.strictEqual(everApplied.has(command), reason === "result lost", `${command} fails as "${reason}"`)
      }
      if (reason === "never sent") {
        refused.add(command)
      }
    },

    onRestore(state: ReadonlyArray<string>) {
      assert.deepStrictEqual(state, applied.slice(0, state.length), "state machine safety: a snapshot")
    },

    before: ({ log, role, term }: Server): Before => ({
      isLeader: role._tag === "Leader",
      term,
      last: RaftLog.last(log)
    }),

    after: (server: Server, before: Before, countOnDisks: (position: RaftLog.Position) => number) => {
      const { commit, log, role, settings, term } = server
      assert.ok(term >= before.term, "terms never go back")
      checkLog(server)
      if (role._tag === "Leader") {
        assert.strictEqual(leaders.get(term) ?? settings.self, settings.self, `election safety: term ${term}`)
        leaders.set(term, settings.self)
        if (before.isLeader && before.term === term) {
          assert.ok(RaftLog.has(log, before.last), "leader append-only")
        } else {
          checkCommitted(server, 1, `leader completeness, ${settings.self} in term ${term}`)
        }
      }
      for (let index = committed.length; index <= commit; index++) {
        const position = { index, term: RaftLog.termAt(log, index)! }
        assert.ok(countOnDisks(position) > size / 2, `entry ${index} is committed, and a majority has it on disk`)
        committed.push(position.term)
      }
      assert.ok(
        commit <= log.base.index || RaftLog.termAt(log, commit) === committed[commit],
        `state machine safety: entry ${commit}`
      )
    }
  }
}
