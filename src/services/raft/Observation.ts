/** Shows a test the application's state after each step of a Raft server that has changed it. */
import type { RaftObserver } from "../TestHooks.ts"
import type { Application } from "./Application.ts"
import * as RaftLog from "./RaftLog.ts"
import type { Server } from "./ServerState.ts"
import * as Sessions from "./Sessions.ts"

/** Returns the function to call between two steps. */
export const make = (
  observer: RaftObserver,
  name: string,
  server: Server,
  application: Pick<Application<unknown, unknown, unknown>, "inspectUnsafe">
): (() => void) => {
  let observed = 0
  return () => {
    const { applied, log, settings } = server
    // The first entry of a term has no command, so the state is that after the last entry with a request.
    for (let index = applied; index > Math.max(observed, log.base.index); index--) {
      const { request, term } = RaftLog.at(log, index)
      const inspected = request && application.inspectUnsafe()
      if (request !== undefined && inspected !== undefined) {
        observer({ ...inspected, log: name, node: settings.self, index, entry: `${term} ${Sessions.nameOf(request)}` })
        break
      }
    }
    observed = applied
  }
}
