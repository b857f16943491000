/**
 * The stored state of the workshop. The address holds the challenge, its test and a shared program. The browser's
 * storage holds the visitor's own programs and the challenges that were passed.
 */
import { signal } from "@preact/signals"
import type { Entry, Flags, Scenario } from "../../../plan/Scenario.ts"
import type { Choices } from "../../data/ServerApi.ts"
import { unpack as unpackText } from "../../views/unpack.ts"
import { ids, tasks } from "./tasks.ts"

/** Data that the build of the site has written into the page. */
export const read = (id: string): unknown => JSON.parse(document.querySelector(`#${id}`)!.textContent)

/** Programs by name, and the library that they import. */
const { library, programs } = read("programs") as {
  readonly library: string
  readonly programs: { readonly [name: string]: string }
}

/** All challenges, with our strategies and the official flags, and all faults. Some challenges have no task. */
export const choices = read("choices") as Choices

export const entryOf = (id: string): Entry | undefined => choices.challenges.find((entry) => entry.id === id)

/** The files of a program, as `glomers init` would lay them out. The comment names the file in errors. */
export const filesOf = (code: string): Readonly<Record<string, string>> => ({
  "node.mjs": `${code}\n//# sourceURL=node.mjs`,
  "maelstrom.mjs": library
})

/** A program as one file that needs no other: the library takes the place of its import. */
export const wholeOf = (code: string): string =>
  `#!/usr/bin/env node\n${code.replace(/^import .* from "\.\/maelstrom\.mjs"$/m, () => library)}`

export const wayOf = (id: string): string => programs[tasks[id]!.way]!

/** Texts that the browser refused to store. Other texts are never cached, because other tabs may change them. */
const session = new Map<string, string>()

const keep = (key: string, text: string): void => {
  try {
    localStorage.setItem(key, text)
    session.delete(key)
  } catch {
    session.set(key, text)
    // Then the browser asks before it closes the page.
    addEventListener("beforeunload", askToStay)
  }
}

const askToStay = (event: Event): void => event.preventDefault()

const kept = (key: string): string | undefined => {
  try {
    return session.get(key) ?? localStorage.getItem(key) ?? undefined
  } catch {
    return undefined
  }
}

export const keepCode = (id: string, code: string): void => keep(`workshop ${id}`, code)

/** The visitor's program for a challenge, or the one that the challenge begins with. */
export const codeOf = (id: string): string => kept(`workshop ${id}`) ?? startOf(id)

/** The first program of a challenge. Without one of its own, it continues the program that passed the previous one. */
export const startOf = (id: string): string => {
  const { start } = tasks[id]!
  const before = ids[ids.indexOf(id) - 1]!
  return start === undefined ? (kept(`workshop ${before} passed`) ?? wayOf(before)) : programs[start]!
}

const readPassed = (): ReadonlySet<string> => new Set((kept("workshop passed") ?? "").split(" "))

/** The challenges that the visitor has passed, in any tab. */
export const passed = signal(readPassed())

addEventListener("storage", () => (passed.value = readPassed()))

/** Records or withdraws a pass. `code` is the program that passed, if it was written in the editor. */
export const setPassed = (id: string, isPassed: boolean, code?: string): void => {
  if (code !== undefined) {
    keep(`workshop ${id} passed`, code)
  }
  passed.value = new Set([...readPassed(), id].filter((each) => isPassed || each !== id))
  keep("workshop passed", [...passed.value].join(" "))
}

/** The content of the address. */
export interface Place {
  readonly id: string
  /** The flags that the visitor has set. With a `strategy`, our own nodes run, and these are all flags of the test. */
  readonly flags: Flags
  /** A program that came with the link, as {@link pack} returns it. */
  readonly code?: string | undefined
  /** How the run of that program ended, packed as well. */
  readonly seen?: string | undefined
}

/** Reads the address, which may be an old link to a scenario of the playground. */
export const readPlace = (): Place => {
  const parameters = new URLSearchParams(location.hash.slice(1))
  const scenario = parameters.get("challenge")
  const id = scenario ?? [...parameters.keys()][0] ?? ""
  const entry = entryOf(id)
  if (entry === undefined) {
    return { id: ids.find((each) => !passed.peek().has(each)) ?? "1", flags: {} }
  }
  const { [id]: _id, challenge: _challenge, code, seen, step: _step, ...flags } = Object.fromEntries(parameters)
  const isOurs = scenario !== null || !Object.hasOwn(tasks, id)
  return { id, flags: { ...(isOurs && { strategy: entry.strategies[0]!.name }), ...flags }, code, seen }
}

export const toHash = ({ code, flags, id, seen }: Place): string => {
  const shared = { ...(code !== undefined && { code }), ...(seen !== undefined && { seen }) }
  const parameters = new URLSearchParams({ ...flags, ...shared }).toString()
  return parameters === "" ? `#${id}` : `#${id}&${parameters}`
}

/** The flags with which a visitor's program is tested: official, strict, and perhaps shorter. */
const usualFlags = (id: string): Flags => {
  const { seed, timeLimit } = tasks[id] ?? {}
  return {
    strict: "true",
    ...(timeLimit !== undefined && { "time-limit": String(timeLimit) }),
    ...(seed !== undefined && { seed: String(seed) })
  }
}

export const scenarioOf = ({ flags, id }: Place): Scenario => ({
  challenge: id,
  flags: flags["strategy"] === undefined ? { ...usualFlags(id), ...flags } : flags
})

/** The place of a scenario. Without a strategy, it runs the visitor's program, if the challenge has a task. */
export const placeOf = ({ challenge: id, flags }: Scenario): Place => {
  const entry = entryOf(id)!
  if (flags["strategy"] !== undefined || !Object.hasOwn(tasks, id)) {
    return { id, flags: { strategy: entry.strategies[0]!.name, ...flags } }
  }
  const usual = usualFlags(id)
  const official: Flags = { seed: "0", strict: "false", "time-limit": entry.flags["time-limit"]! }
  const missing = Object.keys(usual).map((name) => [name, official[name]!] as const)
  const changed = Object.entries({ ...Object.fromEntries(missing), ...flags })
  return { id, flags: Object.fromEntries(changed.filter(([name, value]) => value !== usual[name])) }
}

/** A flag of the test, or its official value. */
export const flagOf = (place: Place, name: string): string | undefined =>
  scenarioOf(place).flags[name] ?? entryOf(place.id)!.flags[name]

/** The visitor's cuts and crashes, each in the syntax of `--interventions`. */
export const interventionsOf = ({ interventions = "" }: Flags): ReadonlyArray<string> =>
  interventions.split(",").flatMap((text) => text.trim() || [])

/**
 * The flags of a place with other cuts and crashes. A crashed node cannot answer, so a crash also lifts the total
 * availability that some challenges require, until the visitor takes it back.
 */
export const withInterventions = ({ flags, id }: Place, done: ReadonlyArray<string>): Flags => {
  const { availability, interventions: _before, ...others } = flags
  const lifted = (all: ReadonlyArray<string>) =>
    entryOf(id)!.flags["availability"] === "total" && all.some((text) => text.includes("crash")) ? "0" : undefined
  const required = availability === lifted(interventionsOf(flags)) ? lifted(done) : availability
  return {
    ...others,
    ...(required !== undefined && { availability: required }),
    ...(done.length > 0 && { interventions: done.join(", ") })
  }
}

/** Compresses a text for the address. */
export const pack = async (text: string): Promise<string> => {
  const stream = new Blob([text]).stream().pipeThrough(new CompressionStream("deflate-raw"))
  const bytes = new Uint8Array(await new Response(stream).arrayBuffer())
  const base64 = btoa(Array.from(bytes, (byte) => String.fromCodePoint(byte)).join(""))
  return base64.replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "")
}

export const unpack = (packed: string): Promise<string> => unpackText(packed, "deflate-raw")
