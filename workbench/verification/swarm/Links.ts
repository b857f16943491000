/**
 * Carries the lines that nodes write, over links of limited speed. Clients and stores are on the workbench's network,
 * which here takes no time, and a node is attached to it by its links.
 */
import type { Random } from "effect"
import type { Message } from "../../../src/protocol/Message.ts"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import { isClient } from "../../record/isClient.ts"
import * as Fate from "../../world/network/Fate.ts"
import * as Network from "../../world/network/Network.ts"
import type { Timeline } from "../../world/time/Timeline.ts"
import type { Conditions } from "./Conditions.ts"
import type { Meter } from "./Meter.ts"

export interface Links {
  /** For clients and stores. Its `drop` and `heal` act on the links between nodes. */
  readonly network: Network.Network
  /** Passes the lines for a node to `receive` from now on. */
  attach(node: NodeId, receive: (line: string) => void): void
  send(line: string): void
  /** How messages between servers are lost, repeated and delayed from now on. */
  faults: Fate.Faults
  /** Until this time, requests to stores wait. */
  stalledUntilNanos: number
}

export const make = (time: Timeline, random: Random.Random, conditions: Conditions, meter: Meter): Links => {
  const { distribution, latencyMillis, nodes, speeds } = conditions
  const network = Network.make(time, random, { model: "ideal", latency: 0, latencyDistribution: "constant" })
  const receivers = new Map<string, (line: string) => void>()
  const cut = new Set<string>()
  const busyUntilNanos = new Map<string, number>()

  const deliver = (dest: string, line: string): void => {
    const stalledNanos = links.stalledUntilNanos - time.nowNanos()
    if (receivers.has(dest)) {
      receivers.get(dest)!(line)
    } else if (stalledNanos > 0 && !isClient(dest)) {
      time.after(stalledNanos, () => deliver(dest, line))
    } else {
      const invalid = network.send(JSON.parse(line) as Message)
      meter.problems.push(...(invalid === undefined ? [] : [invalid.message]))
    }
  }

  /** A link carries one line at a time. Its sender cannot see how many wait for it. */
  const carry = (src: string, dest: string, line: string): void => {
    if (isClient(src) || isClient(dest)) {
      meter.countOfClient(isClient(src) ? "request" : "reply", line)
      return deliver(dest, line)
    }
    meter.countOfServer(line)
    const link = `${src} ${dest}`
    const leftNanos = Math.max(time.nowNanos(), busyUntilNanos.get(link) ?? 0) + (line.length / speeds.link) * 1e9
    busyUntilNanos.set(link, leftNanos)
    for (const millis of Fate.draw(random, links.faults, distribution, latencyMillis)) {
      time.after(leftNanos - time.nowNanos() + millis * 1e6, () => cut.has(link) || deliver(dest, line))
    }
  }

  for (const node of nodes) {
    network.attach(node, ({ body, dest, src }) => carry(src, dest, JSON.stringify({ src, dest, body })))
  }
  const links: Links = {
    network: { ...network, drop: (src, dest) => void cut.add(`${src} ${dest}`), heal: () => cut.clear() },
    attach: (node, receive) => void receivers.set(node, receive),
    send: (line) => {
      const [, src, dest] = /^\{"src":"([^"]+)","dest":"([^"]+)"/.exec(line)!
      carry(src!, dest!, line)
    },
    faults: Network.reliable,
    stalledUntilNanos: 0
  }
  return links
}
