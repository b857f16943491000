/** The invariants of Raft (figure 3.2 of Ongaro's thesis), checked after every step. */
import { assert } from "@effect/vitest"
import * as Log from "../../../../src/services/raft/Log.ts"
import type { Server } from "../../../../src/services/raft/Server.ts"

/** The part of a server's state before a step that is compared with the state after it. */
interface Before {
  readonly isLeader: boolean
  readonly term: number
  readonly last: Log.Place
}

export const make = (size: number) => {
  const leaders = new Map<number, string>()
  /** The content of each entry and the term of the one before it, by its place. */
  const entries = new Map<string, string>()
  /** The term of each committed entry, by its index. */
  const committed: Array<number> = [0]
  const applied: Array<string> = []
  const everApplied = new Set<string>()

  /** The last entry of each log when it was checked. While it is the same, so are all before it. */
  const seen = new WeakMap<Server, Log.Entry | undefined>()

  const checkLog = (server: Server) => {
    const { log } = server
    if (seen.has(server) && seen.get(server) === log.entries.at(-1)) {
      return
    }
    seen.set(server, log.entries.at(-1))
    let previous = log.base.term
    for (const [offset, entry] of log.entries.entries()) {
      const place = `${log.base.index + 1 + offset} of term ${entry.term}`
      const identity = JSON.stringify([previous, entry.command, entry.request])
      assert.strictEqual(identity, entries.get(place) ?? identity, `log matching: entry ${place}`)
      entries.set(place, identity)
      previous = entry.term
    }
  }

  const checkCommitted = (server: Server, first: number, message: string) => {
    for (let index = Math.max(first, server.log.base.index); index < committed.length; index++) {
      assert.strictEqual(Log.termAt(server.log, index), committed[index], `${message}: entry ${index}`)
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
        assert.isFalse(everApplied.has(command), `${command} is applied once`)
        everApplied.add(command)
        applied[index] = command
      }
    },

    onRestore(state: ReadonlyArray<string>) {
      assert.deepStrictEqual(state, applied.slice(0, state.length), "state machine safety: a snapshot")
    },

    before: ({ log, role, term }: Server): Before => ({ isLeader: role._tag === "Leader", term, last: Log.last(log) }),

    after: (server: Server, before: Before, countOnDisks: (place: Log.Place) => number) => {
      const { commit, log, role, settings, term } = server
      assert.isAtLeast(term, before.term, "terms never go back")
      checkLog(server)
      if (role._tag === "Leader") {
        assert.strictEqual(leaders.get(term) ?? settings.self, settings.self, `election safety: term ${term}`)
        leaders.set(term, settings.self)
        if (before.isLeader && before.term === term) {
          assert.isTrue(Log.has(log, before.last), "leader append-only")
        } else {
          checkCommitted(server, 1, `leader completeness, ${settings.self} in term ${term}`)
        }
      }
      for (let index = committed.length; index <= commit; index++) {
        const place = { index, term: Log.termAt(log, index)! }
        assert.isAbove(countOnDisks(place), size / 2, `entry ${index} is committed, and most have it on their disks`)
        committed.push(place.term)
      }
      assert.isTrue(
        commit <= log.base.index || Log.termAt(log, commit) === committed[commit],
        `state machine safety: entry ${commit}`
      )
    }
  }
}
