/** The disk of a node in a `TimedCluster`. It holds one log, whose records need no encoding, and syncs each change. */
import { Effect } from "effect"
import type { Opened } from "../../../src/services/storage/LogFile.ts"
import type { Storage } from "../../../src/services/storage/Storage.ts"

export interface TimedDisk {
  readonly storage: Storage["Service"]
  /** Calls `run` once the changes so far are synced, unless the node crashes first. */
  whenSynced(run: () => void): void
  /** Holds up the syncs that begin within this time. */
  hang(millis: number): void
  /** Loses the changes that are not synced. */
  crash(): void
}

export const make = (now: () => number, after: (millis: number, run: () => void) => void): TimedDisk => {
  let written: ReadonlyArray<unknown> = []
  let synced = written
  let hangsUntil = 0
  let crashes = 0

  const whenSynced = (run: () => void): void => {
    const [records, crashesBefore] = [written, crashes]
    after(Math.max(syncMillis, hangsUntil - now()), () => {
      if (crashes === crashesBefore) {
        synced = records
        run()
      }
    })
  }

  const write = (records: ReadonlyArray<unknown>): void => {
    written = records
    whenSynced(() => {})
  }

  const open = <A>(): Opened<A> => ({
    recovered: synced as ReadonlyArray<A>,
    log: {
      append: (record) => write([...written, record]),
      replace: (records) => (write([...records]), Effect.void),
      sync: Effect.die("a bare replica has no fibers, and waits with `whenSynced`"),
      get length() {
        return written.length
      }
    }
  })

  return {
    storage: { open: <A>() => Effect.sync(open<A>) },
    whenSynced,
    hang: (millis) => void (hangsUntil = Math.max(hangsUntil, now() + millis)),
    crash: () => {
      written = synced
      hangsUntil = 0
      crashes += 1
    }
  }
}

const syncMillis = 5
