/** `node:diagnostics_channel` for one start of a node. Node's own channels would carry messages between all nodes. */
import { Channel, type ChannelListener } from "node:diagnostics_channel"
import { getOrInsert } from "../../data/MultiMap.ts"
import { type AnyFunction, mapFunctions } from "./NodeFiles.ts"

type Name = string | symbol

export const diagnosticsOf = (real: object): Readonly<Record<string, unknown>> => {
  const channels = new Map<Name, Channel>()
  const channel = (name: Name): Channel => getOrInsert(channels, name, () => Reflect.construct(Channel, [name]))
  /** Wraps a function that takes a group of channels, or the name of such a group. */
  const ofGroup = (work: AnyFunction) => (given: unknown) =>
    work(
      typeof given === "string"
        ? Object.fromEntries(events.map((event) => [event, channel(`tracing:${given}:${event}`)]))
        : given
    )
  return {
    ...mapFunctions(real, (work, name) => (/^[a-z]+Channel$/.test(name) ? ofGroup(work) : work)),
    channel,
    hasSubscribers: (name: Name) => channel(name).hasSubscribers,
    subscribe: (name: Name, listener: ChannelListener) => channel(name).subscribe(listener),
    unsubscribe: (name: Name, listener: ChannelListener) => channel(name).unsubscribe(listener)
  }
}

const events = ["start", "end", "asyncStart", "asyncEnd", "error"]
