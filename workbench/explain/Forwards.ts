/** Finds the requests that nodes passed on in a client's name. The `src` of such a message is not its real sender. */
import { Function } from "effect"
import { isClient } from "../record/isClient.ts"
import { bodyOf, type Traced } from "../record/Trace.ts"
import type { Run } from "./IndexedRun.ts"

interface Forward {
  /** The request that the client itself sent. */
  readonly original: Traced
  /** The other servers that had received the request. The journal does not record which of them passed it on. */
  readonly senders: ReadonlyArray<string>
}

/** A client's request, with the position in the journal at which that request first reached each server. */
interface Route {
  readonly original: Traced
  readonly arrivals: Map<string, number>
}

/**
 * The forwarded requests. A client itself sends only to its own node, each time with a new id. A forwarded request
 * without one of those ids belongs to its client's latest request.
 */
export const of = Function.memoize(({ isSetup, trace }: Run): ReadonlyMap<Traced, Forward> => {
  const forwards = new Map<Traced, Forward>()
  const asked = trace.messages.filter(({ message }) => isClient(message.src))
  for (const ofClient of Map.groupBy(asked, ({ message }) => message.src).values()) {
    const ownNode = ofClient[0]!.message.dest
    if (ofClient.every(({ message }) => message.dest === ownNode)) {
      continue
    }
    const byId = new Map<string, Route>()
    let latest: Route | undefined
    for (const request of ofClient.filter((each) => !isSetup(each))) {
      const [{ id }, { dest }] = [bodyOf(request), request.message]
      if (dest === ownNode && id !== undefined && !byId.has(id)) {
        latest = { original: request, arrivals: new Map() }
        byId.set(id, latest)
      }
      const route = id === undefined ? latest : (byId.get(id) ?? latest)
      if (route === undefined) {
        continue
      }
      const { arrivals, original } = route
      const senders = [...arrivals].flatMap(([server, at]) => (server !== dest && at < request.position ? server : []))
      if (senders.length > 0) {
        forwards.set(request, { original, senders })
      }
      arrivals.set(dest, Math.min(arrivals.get(dest) ?? Infinity, request.receivedAt ?? Infinity))
    }
  }
  return forwards
})

/** Replaces each forwarded request with its original, and lists each original once. */
export const originalsOf = (run: Run, requests: ReadonlyArray<Traced>): ReadonlyArray<Traced> => [
  ...new Set(requests.map((request) => of(run).get(request)?.original ?? request))
]

/** Whether a request got no reply. A forwarded request needs none if its original has a reply. */
export const isUnanswered = (run: Run, request: Traced): boolean =>
  [request, ...originalsOf(run, [request])].every((each) => run.trace.replyTo(each) === undefined)
