/** The lanes of a strip, and each lane's state after each step. */
import { isClient } from "../../record/isClient.ts"
import type { Hop, Run, Step } from "./Steps.ts"
import type { Cell, Field, Lane } from "./Strip.ts"
import * as Values from "./Values.ts"

/** Nodes in their order, with the stores in the middle. A node has a lane for each request that it works on at once. */
export const make = (steps: ReadonlyArray<Step>, nodes: ReadonlyArray<string>) => {
  const hops = steps.flatMap((step) => (step.kind === "message" ? [step.hop] : []))
  const names = new Set<string>(hops.flatMap(({ dest, src }) => [src, dest]).filter((name) => !isClient(name)))
  const stores = [...names].filter((name) => !nodes.includes(name))
  const slots = new Map<Hop | undefined, number>()
  const ofNodes = nodes.flatMap((name): ReadonlyArray<Lane> => {
    /** The position at which each lane's request is answered. */
    const ends: Array<number> = []
    for (const request of hops.filter(({ dest, src }) => isClient(src) && dest === name)) {
      if (hops.some(({ dest, origin }) => origin === request && stores.includes(dest))) {
        const free = ends.findIndex((end) => end < request.arrived!)
        slots.set(request, free < 0 ? ends.length : free)
        ends[slots.get(request)!] = request.reply?.sent ?? Number.POSITIVE_INFINITY
      }
    }
    return ends.length > 1
      ? ends.map((_, slot) => ({ name, isStore: false, note: slot === 0 ? "one request" : "another" }))
      : names.has(name)
        ? [{ name, isStore: false }]
        : []
  })
  const lanes = ofNodes.toSpliced(Math.ceil(ofNodes.length / 2), 0, ...stores.map((name) => ({ name, isStore: true })))
  const laneOf = (name: string, { origin }: Hop): number =>
    lanes.flatMap((lane, at) => (lane.name === name ? [at] : []))[
      origin?.dest === name ? (slots.get(origin) ?? 0) : 0
    ] ?? -1
  return { lanes, laneOf }
}

/** The value that a store has for the key of a request, at a position of the journal. */
export const storedAt = (hops: ReadonlyArray<Hop>, request: Hop, position: number): string => {
  const writes = hops.filter(
    (hop) =>
      /^(write|cas)_ok$/.test(hop.reply?.body.type ?? "") && hop.reply!.sent <= position && isSameKey(hop, request)
  )
  const body = writes.toSorted((left, right) => left.reply!.sent - right.reply!.sent).at(-1)?.body
  return body === undefined ? "empty" : Values.cut(Values.textOf(body[body.type === "cas" ? "to" : "value"]))
}

export const isSameKey = (one: Hop, other: Hop): boolean =>
  one.dest === other.dest && Values.textOf(one.body["key"]) === Values.textOf(other.body["key"])

/** The variables of a node, or the entries of a store that the steps ask for, at a position of the journal. */
export const heldAt = ({ nodes, watch }: Run, hops: ReadonlyArray<Hop>, steps: ReadonlyArray<Step>) => {
  const asked = steps.flatMap((step) => (step.kind === "message" && "key" in step.hop.body ? [step.hop] : []))
  return (name: string, until: number): Values.Fields => {
    if (nodes.includes(name)) {
      const turn = watch?.turns.findLast(({ node, position }) => node === name && position <= until)
      return new Map(Array.from(Values.fieldsOf(turn?.variables ?? {}), ([field, text]) => [`${field} =`, text]))
    }
    const keys = new Map(asked.filter(({ dest }) => dest === name).map((hop) => [Values.textOf(hop.body["key"]), hop]))
    return new Map(Array.from(keys, ([key, hop]) => [`key ${key}:`, storedAt(hops, hop, until)]))
  }
}

/** Marks the fields that have changed, and adds the fields that were removed. */
export const compared = (now: Values.Fields, before: Values.Fields): ReadonlyArray<Field> =>
  [...new Set([...now.keys(), ...before.keys()])].flatMap((name): ReadonlyArray<Field> => {
    const [text = "", old = ""] = [now.get(name), before.get(name)]
    // Replacing an empty value loses nothing.
    const replaced = /^(\[\]|\{\}|empty)$/.test(old) ? "" : Values.cut(old)
    return text === "" && replaced === ""
      ? []
      : [{ name, text: Values.cut(text), ...(old !== text && { before: replaced }) }]
  })

export const isChanged = ({ before }: Field): boolean => before !== undefined

/** A lane's open request, and then its state: first the changes, then the variables that change in other steps. */
export const fieldsOf = (
  notes: ReadonlyArray<Field>,
  state: ReadonlyArray<Field>,
  isLive: (field: Field) => boolean
): Cell["fields"] => {
  const rank = (field: Field) => Number(isChanged(field)) + Number(isLive(field))
  return [...notes, ...state.toSorted((left, right) => rank(right) - rank(left))].slice(0, maxFields)
}

const maxFields = 6
