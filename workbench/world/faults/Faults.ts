/**
 * Carries out faults and records them: random faults of the nemesis, interventions at chosen times, and the crashes of
 * an explored order.
 *
 * Each action adds two entries to the history, first the request and then its effect. Both are named after the fault,
 * such as `start-partition` and `stop-partition`. `FaultsInForce` explains anomalies by the second entry.
 */
import { Effect, Struct } from "effect"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import type { DiskFault } from "../disk/SimulatedDisk.ts"
import type { Entry } from "../clients/Recorder.ts"
import type { Fate } from "../network/Fate.ts"
import { linkNumbers } from "../../record/Journal.ts"
import type { Network } from "../network/Network.ts"
import type { RunningNode } from "../hosts/NodeHost.ts"
import { nowNanos, sleepUntil } from "../time/Timeline.ts"
import { accurate, type ClockSetting } from "../time/VirtualTime.ts"
import { matcher } from "./ChosenMessages.ts"
import { isOfMessage, type Action, type Intervention, type NodeAction, ofNodes, type Skew } from "./Intervention.ts"
import { applyGrudge, type Grudge, linksOf } from "./Targets.ts"

/** The parts of a cluster that faults strike. */
export interface Parts<E> {
  readonly nodes: ReadonlyArray<RunningNode>
  readonly network: Network
  /** Restarts a crashed node and initialises it. */
  readonly restartNode: (id: NodeId) => Effect.Effect<void, E>
  /** The nodes that are paused or down due to other faults, and the names of these faults. */
  readonly absent?: Map<NodeId, string>
}

export interface Strike {
  readonly what: NodeAction
  readonly nodes: ReadonlyArray<NodeId>
  /** The new clocks, if `what` is `skew`. */
  readonly clocks?: { readonly [id: string]: ClockSetting }
}

/** The actions that were carried out, as interventions that repeat them. */
export type Done = ReadonlyArray<Intervention>

export type Faults<E> = ReturnType<typeof make<E>>

/**
 * The faults of one cluster. Every fault has a name, under which it is recorded and ended. `record` adds an entry to
 * the history, and `asked` is the value of the entry for the request.
 */
export const make = <E>(
  { absent = new Map(), network, nodes, restartNode }: Parts<E>,
  record: (entry: Entry) => { readonly time: number }
) => {
  /** For each part of a node, the name of its latest fault. */
  const holders = { process: absent, disk: new Map<NodeId, string>(), clock: new Map<NodeId, string>() }
  const gone = new Set<NodeId>()
  const cuts = new Map<string, Grudge>()

  /**
   * Records a request, performs it, and records its effect. A request of null ends the fault. Returns the interventions
   * that repeat it: a fault begins when it has taken effect, and ends when its end is requested.
   */
  const act = Effect.fnUntraced(function* (name: string, asked: unknown, perform: () => Performed<E>) {
    const entry = { type: "info", process: "nemesis", f: `${asked === null ? "stop" : "start"}-${name}` } as const
    const begun = record({ ...entry, value: asked })
    const { effect, repeating, work = Effect.void } = perform()
    yield* work
    const done = record({ ...entry, value: effect })
    return repeating(Math.round((asked === null ? begun : done).time / 1000) / 1e6)
  })

  const apply: { readonly [A in NodeAction]: (node: RunningNode, clock: ClockSetting) => Effect.Effect<void, E> } = {
    pause: ({ pause }) => pause,
    resume: ({ resume }) => resume,
    crash: ({ crash }) => crash,
    "crash-for-good": ({ crash }) => crash,
    stop: ({ crash, stop }) => stop ?? crash,
    // A node that cannot be initialised is stopped again, so it can be restarted later.
    restart: ({ crash, id }) => Effect.onError(restartNode(id), () => crash),
    "fail-disk": setFault("failing"),
    "hang-disk": setFault("hanging"),
    "mend-disk": setFault(),
    skew: setClock,
    correct: setClock
  }

  return {
    strike: (name: string, asked: unknown, choose: () => Strike) =>
      act(name, asked, () => {
        const { clocks, nodes: ids, what } = choose()
        const { effect, part } = ofNodes[what]
        for (const id of ids) {
          holders[part].set(id, name)
          if (what === "crash-for-good") {
            gone.add(id)
          }
        }
        const struck = nodes.map(({ id }) => id).filter((id) => ids.includes(id))
        const nodeOf = (id: NodeId) => nodes.find((node) => node.id === id)!
        const each = (id: NodeId) => apply[what](nodeOf(id), clocks?.[id] ?? accurate)
        return {
          work: Effect.forEach(ids, each, { discard: true }),
          effect: [effect, clocks ?? struck],
          repeating: (seconds) => struck.map((id) => interventionOf(what, seconds, id, clocks?.[id]))
        }
      }),

    /** Ends the fault of this name on all nodes that it struck. */
    release: (name: string, what: NodeAction) =>
      act(name, null, () => {
        const { effect, part } = ofNodes[what]
        const released = nodes.filter(({ id }) => holders[part].get(id) === name)
        const ids = released.map(({ id }) => id)
        const each = (node: RunningNode) => Effect.map(apply[what](node, accurate), () => holders[part].delete(node.id))
        return {
          // Restarts run at the same time, because nodes may need each other to start.
          work: Effect.forEach(released, each, { concurrency: what === "restart" ? "unbounded" : 1, discard: true }),
          effect: [effect, ids],
          repeating: (seconds) => ids.map((id) => interventionOf(what, seconds, id))
        }
      }),

    /** Cuts the links that `choose` returns. Links that are cut under other names stay cut. */
    cut: (name: string, asked: unknown, choose: () => Grudge) =>
      act(name, asked, () => {
        const grudge = choose()
        cuts.set(name, grudge)
        applyGrudge(network, grudge)
        return {
          effect: ["isolated", grudge],
          repeating: (seconds) =>
            linksOf(grudge).map(({ mutual, nodes }) => ({ what: mutual ? "cut" : "drop", seconds, nodes }))
        }
      }),

    heal: (name: string) =>
      act(name, null, () => {
        cuts.delete(name)
        // This also heals the cuts of other names, so they are applied again.
        network.heal()
        cuts.forEach((other) => applyGrudge(network, other))
        return { effect: "network-healed", repeating: (seconds) => [{ what: "heal", seconds, nodes: [] }] }
      }),

    /** Sets the probability of lost or duplicate messages. `asked` is null if this ends the fault. */
    setProbability: (name: "loss" | "duplicate", asked: number | null, probability: number) =>
      act(name, asked, () => {
        network.faults = { ...network.faults, [name]: probability }
        return { effect: probability, repeating: () => [] }
      }),

    /** The name of the fault due to which a node is paused or not running. Other faults do not pause or crash it. */
    absence: (id: NodeId): string | undefined => holders.process.get(id),
    /** Whether a node has crashed for good. */
    isGone: (id: NodeId): boolean => gone.has(id)
  }
}

const setFault = (fault?: DiskFault) => (node: RunningNode) => Effect.sync(() => node.disk?.setFault(fault))
const setClock = (node: RunningNode, clock: ClockSetting) => node.setClock?.(clock) ?? Effect.void

/** The work of an action, the effect that the history shows, and the interventions that repeat it. */
interface Performed<E> {
  readonly work?: Effect.Effect<void, E>
  readonly effect: unknown
  readonly repeating: (seconds: number) => Done
}

const interventionOf = (what: NodeAction, seconds: number, id: NodeId, clock: ClockSetting = accurate): Intervention =>
  what === "skew" ? { what, seconds, nodes: [id], ...clock } : { what, seconds, nodes: [id] }

/**
 * Carries out faults at chosen times. Start `run` beside the main phase, and then `heal`. Interventions draw no random
 * numbers, so they change nothing that happens before the first of them.
 */
export const makeInterventions = <E>(
  interventions: ReadonlyArray<Intervention>,
  nodes: ReadonlyArray<RunningNode>,
  faults: Faults<E>
) => {
  /** The actions that end the current faults, by name. */
  const ends = new Map<string, NodeAction>()
  /** For each node, the nodes whose messages do not reach it. */
  const cut = new Map<NodeId, ReadonlyArray<NodeId>>()
  const timed = interventions.filter((each) => "seconds" in each)
  /** The interventions that have begun or ended a fault. */
  const effective = new Set<object>()

  /** Ends the current cut, and begins a new cut with the changed links. Without nodes, all links are healed. */
  const performOnLinks = Effect.fnUntraced(function* (intervention: Omit<Action, "seconds">) {
    const { what } = intervention
    const [one, other] = intervention.nodes
    if (cut.size > 0) {
      effective.add(intervention)
      yield* faults.heal("cut")
    }
    if (one === undefined) {
      return cut.clear()
    }
    const others = other === undefined ? nodes.map(({ id }) => id).filter((id) => id !== one) : [other]
    for (const id of others) {
      if (what !== "drop") {
        setLink(id, one, what !== "heal")
      }
      setLink(one, id, what !== "heal")
    }
    if (cut.size > 0) {
      effective.add(intervention)
      yield* faults.cut("cut", other === undefined ? one : `${one} ${other}`, () => Object.fromEntries(cut))
    }
  })

  const setLink = (src: NodeId, dest: NodeId, isCut: boolean): void => {
    const before = cut.get(dest) ?? []
    const sources = isCut ? [...new Set([...before, src])] : before.filter((other) => other !== src)
    if (sources.length === 0) {
      cut.delete(dest)
    } else {
      cut.set(dest, sources)
    }
  }

  const performOnNode = Effect.fnUntraced(function* (intervention: Action | Skew) {
    const node = nodes.find(({ id }) => id === intervention.nodes[0])
    const what = intervention.what as NodeAction
    if (node === undefined) {
      return
    }
    const { part, ...action } = ofNodes[what]
    const name = nameOf(intervention)
    if (!("undo" in action)) {
      if (ends.delete(name)) {
        effective.add(intervention)
        // If the main phase ends before the restarted node is ready, keep the fault so that healing restarts the node.
        yield* Effect.onError(faults.release(name, what), () => Effect.sync(() => ends.set(name, what)))
      }
      return
    }
    // Skips a node that is already paused or down, or cannot have this fault. The history then shows no node.
    const canStrike = {
      process: faults.absence(node.id) === undefined,
      disk: node.disk !== undefined,
      clock: node.setClock !== undefined
    }
    const isStruck = canStrike[part] && !ends.has(name)
    if (isStruck) {
      effective.add(intervention)
    }
    if (isStruck && action.undo !== "never") {
      ends.set(name, action.undo)
    }
    const clock = isStruck && "driftPpm" in intervention && Struct.pick(intervention, ["aheadMillis", "driftPpm"])
    const strike = { what, nodes: isStruck ? [node.id] : [], ...(clock && { clocks: { [node.id]: clock } }) }
    yield* faults.strike(name, node.id, () => strike)
  })

  const perform = (intervention: Action | Skew): Effect.Effect<void, E> =>
    intervention.what === "cut" || intervention.what === "drop" || intervention.what === "heal"
      ? performOnLinks(intervention)
      : performOnNode(intervention)

  return {
    /** Carries out the interventions at their times, counted from now. */
    run: Effect.gen(function* () {
      const beganNanos = yield* nowNanos
      const inTime = (each: Action | Skew) =>
        Effect.flatMap(sleepUntil(beganNanos + each.seconds * 1e9), () => perform(each))
      yield* Effect.forEach(timed, inTime, { concurrency: "unbounded", discard: true })
    }),

    /** Ends all faults that are still in force. */
    heal: Effect.gen(function* () {
      yield* performOnLinks({ what: "heal", nodes: [] })
      // Together, because nodes may need each other to start.
      yield* Effect.forEach([...ends], ([name, what]) => faults.release(name, what), {
        concurrency: "unbounded",
        discard: true
      })
    }),

    /** The interventions at chosen times that have neither begun nor ended a fault so far. */
    idle: (): ReadonlyArray<Intervention> => timed.filter((each) => !effective.has(each))
  }
}

/** The name under which the history records the fault that an intervention begins or ends, such as `crash-n0`. */
export const nameOf = ({ nodes, what }: Action | Skew): string =>
  what in ofNodes ? `${ofNodes[what as NodeAction].fault}-${nodes[0]}` : "cut"

/** Loses, delays and repeats the chosen messages on this network from now on. */
export const chooseFates = (
  interventions: ReadonlyArray<Intervention>,
  network: Network,
  record: (entry: Entry) => unknown
): void => {
  if (!interventions.some(isOfMessage)) {
    return
  }
  const match = matcher(interventions)
  const numberOf = linkNumbers()
  const fateOf = (src: NodeId, dest: NodeId, drawn: Fate): Fate => {
    const message = `${src} ${dest} ${numberOf(src, dest)}`
    let fate = drawn
    // The network has just recorded the message whose fate it asks for.
    for (const change of match(network.journal.at(-1)!.message)) {
      if (change.what === "lose") {
        const entry = { type: "info", process: "nemesis", f: "start-lose" } as const
        record({ ...entry, value: message })
        record({ ...entry, value: ["lost", { [dest]: [src] }] })
        return []
      }
      fate = change.what === "delay" ? [change.millis, ...fate.slice(1)] : [...fate, change.millis]
    }
    return fate
  }
  network.interference = { isCut: () => false, fateOf }
}
