/**
 * Carries out faults and records them: random faults of the nemesis, interventions at chosen times, and the crashes of
 * an explored order.
 *
 * Each action adds two entries to the history, first the request and then its effect. Both are named after the fault,
 * such as `start-partition` and `stop-partition`. `FaultsInForce` explains anomalies by the second.
 */
import { Effect, Struct } from "effect"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import { getOrInsert } from "../collections/MultiMap.ts"
import type { DiskFault } from "../disk/SimulatedDisk.ts"
import type { Entry } from "../history/Recorder.ts"
import type { Fate } from "../network/Fate.ts"
import { linkNumbers } from "../network/Journal.ts"
import type { Network } from "../network/Network.ts"
import type { RunningNode } from "../nodes/NodeHost.ts"
import { nowNanos, sleepUntil } from "../simulation/Timeline.ts"
import { accurate, type ClockSetting } from "../simulation/VirtualTime.ts"
import { isOfMessage, type Action, type Intervention, type NodeAction, ofNodes, type Skew } from "./Intervention.ts"
import { applyGrudge, type Grudge, linksOf } from "./Targets.ts"

export interface Cluster<E> {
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

/**
 * The faults of one cluster. Every fault has a name, under which it is recorded and ended.
 *
 * `asked` is the request as the history records it. `choose` returns the nodes or links, and is called after that.
 */
export interface Faults<E> {
  readonly strike: (name: string, asked: unknown, choose: () => Strike) => Effect.Effect<Done, E>
  /** Ends what {@link strike} did to nodes under this name. */
  readonly release: (name: string, what: NodeAction) => Effect.Effect<Done, E>

  /** Cuts links. Those that are cut under other names stay cut. */
  readonly cut: (name: string, asked: unknown, choose: () => Grudge) => Effect.Effect<Done, E>
  readonly heal: (name: string) => Effect.Effect<Done, E>

  /**
   * Sets the probability with which the network loses or duplicates messages. `asked` is null if this ends the fault.
   */
  readonly setProbability: (
    name: "loss" | "duplicate",
    asked: number | null,
    probability: number
  ) => Effect.Effect<Done, E>

  /** The name of the fault due to which a node is paused or not running. Other faults do not pause or crash it. */
  readonly absence: (id: NodeId) => string | undefined
  /** Whether a node has crashed for good. */
  readonly isGone: (id: NodeId) => boolean
}

/** `record` adds an entry to the history. */
export const make = <E>(
  { absent = new Map(), network, nodes, restartNode }: Cluster<E>,
  record: (entry: Entry) => { readonly time: number }
): Faults<E> => {
  /** For each part of a node, the name of its latest fault. */
  const holders = { process: absent, disk: new Map<NodeId, string>(), clock: new Map<NodeId, string>() }
  const gone = new Set<NodeId>()
  const cuts = new Map<string, Grudge>()

  /**
   * Records a request, performs it, and records its effect. A request of null ends the fault. Returns the interventions
   * that repeat it: a fault begins when it has taken effect, and ends when that is asked.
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
    strike: (name, asked, choose) =>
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

    release: (name, what) =>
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

    cut: (name, asked, choose) =>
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

    heal: (name) =>
      act(name, null, () => {
        cuts.delete(name)
        // This also heals the cuts of other names, so they are applied again.
        network.heal()
        cuts.forEach((other) => applyGrudge(network, other))
        return { effect: "network-healed", repeating: (seconds) => [{ what: "heal", seconds, nodes: [] }] }
      }),

    setProbability: (name, asked, probability) =>
      act(name, asked, () => {
        network.faults = { ...network.faults, [name]: probability }
        return { effect: probability, repeating: () => [] }
      }),

    absence: (id) => holders.process.get(id),
    isGone: (id) => gone.has(id)
  }
}

const setFault = (fault?: DiskFault) => (node: RunningNode) => Effect.sync(() => node.disk?.setFault(fault))
const setClock = (node: RunningNode, clock: ClockSetting) => node.setClock?.(clock) ?? Effect.void

/** What an action does, the effect that the history shows, and the interventions that repeat it. */
interface Performed<E> {
  readonly work?: Effect.Effect<void, E>
  readonly effect: unknown
  readonly repeating: (seconds: number) => Done
}

const interventionOf = (what: NodeAction, seconds: number, id: NodeId, clock: ClockSetting = accurate): Intervention =>
  what === "skew" ? { what, seconds, nodes: [id], ...clock } : { what, seconds, nodes: [id] }

/**
 * Carries out faults at chosen times. Run it beside the main phase, and then `heal`. It draws no random numbers, so up
 * to the first intervention the test is the same, to the byte, as without any.
 */
export const makeInterventions = <E>(
  interventions: ReadonlyArray<Intervention>,
  nodes: ReadonlyArray<RunningNode>,
  faults: Faults<E>
) => {
  /** The actions that end the current faults, by name. */
  const ends = new Map<string, NodeAction>()
  /** For each node, the nodes whose messages do not reach it. */
  const cut = new Map<NodeId, Set<NodeId>>()

  /** Ends the current cut, and begins a new one with the changed links. Without nodes, all links are healed. */
  const performOnLinks = Effect.fnUntraced(function* ({ nodes: [one, other], what }: Omit<Action, "seconds">) {
    if (cut.size > 0) {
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
      const grudge = () => Object.fromEntries(Array.from(cut, ([dest, sources]) => [dest, [...sources]]))
      yield* faults.cut("cut", other === undefined ? one : `${one} ${other}`, grudge)
    }
  })

  const setLink = (src: NodeId, dest: NodeId, isCut: boolean): void => {
    const sources = getOrInsert(cut, dest, () => new Set())
    if (isCut) {
      sources.add(src)
    } else {
      sources.delete(src)
    }
    if (sources.size === 0) {
      cut.delete(dest)
    }
  }

  const performOnNode = Effect.fnUntraced(function* (intervention: Action | Skew) {
    const node = nodes.find(({ id }) => id === intervention.nodes[0])
    const what = intervention.what as NodeAction
    if (node === undefined) {
      return
    }
    const { fault, part, ...action } = ofNodes[what]
    const name = `${fault}-${node.id}`
    if (!("undo" in action)) {
      if (ends.delete(name)) {
        // The main phase may be over before a restarted node is ready. Healing then restarts it.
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
    if (isStruck && action.undo !== "never") {
      ends.set(name, action.undo)
    }
    yield* faults.strike(name, node.id, () => ({
      what,
      nodes: isStruck ? [node.id] : [],
      ...(isStruck &&
        "driftPpm" in intervention && {
          clocks: { [node.id]: Struct.pick(intervention, ["aheadMillis", "driftPpm"]) }
        })
    }))
  })

  const perform = (intervention: Action | Skew): Effect.Effect<void, E> =>
    intervention.what === "cut" || intervention.what === "drop" || intervention.what === "heal"
      ? performOnLinks(intervention)
      : performOnNode(intervention)

  return {
    /** Carries them out at their times, counted from now. */
    run: Effect.gen(function* () {
      const beganNanos = yield* nowNanos
      const timed = interventions.filter((each) => "seconds" in each)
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
    })
  }
}

/** Loses, delays and repeats the chosen messages on this network from now on. */
export const chooseFates = (
  interventions: ReadonlyArray<Intervention>,
  network: Network,
  record: (entry: Entry) => unknown
): void => {
  const chosen = Map.groupBy(interventions.filter(isOfMessage), ({ dest, nth, src }) => `${src} ${dest} ${nth}`)
  if (chosen.size === 0) {
    return
  }
  const numberOf = linkNumbers()
  const fateOf = (src: NodeId, dest: NodeId, drawn: Fate): Fate => {
    const message = `${src} ${dest} ${numberOf(src, dest)}`
    let fate = drawn
    for (const change of chosen.get(message) ?? []) {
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
