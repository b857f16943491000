/**
 * The stored state of the workshop. The address holds the challenge, its test, and a shared program or the name of a
 * draft. The browser's storage holds the visitor's programs and the challenges that were passed.
 *
 * For each challenge, the visitor has one own program, and any number of drafts beside it. A link and a solution are
 * only shown, and their first edit makes a draft. A program that is replaced as a whole becomes a draft too.
 */
import { signal } from "@preact/signals"
import * as Base64Url from "effect/encoding/Base64Url"
import type { Entry, Flags, Scenario } from "../../../plan/Scenario.ts"
import type { Choices } from "../../data/ServerApi.ts"
import { unpack as unpackText } from "../../views/unpack.ts"
import type { Program } from "./Answer.ts"
import { nameOfFile, savedFile } from "./savedFile.ts"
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

/** A program with its files, as `glomers init` would lay them out. */
export const programOf = (code: string): Program => ({
  name: nameOfFile(code),
  files: { "node.mjs": code, "maelstrom.mjs": library }
})

/** A program as one file that needs no other. */
export const wholeOf = (code: string): string => savedFile(code, library)

const wayOf = (id: string): string => programs[tasks[id]!.way]!

/** Texts that the browser refused to store. Other texts are never cached, because other tabs may change them. */
const session = new Map<string, string | undefined>()

/** Whether the page holds texts that the browser has refused to store. */
export const hasUnsaved = signal(false)

/** Stores a text, or removes it. The texts that were refused before are tried again, since there may be room now. */
const keep = (key: string, text: string | undefined): void => {
  session.set(key, text)
  for (const [key, text] of session) {
    try {
      void (text === undefined ? localStorage.removeItem(key) : localStorage.setItem(key, text))
      session.delete(key)
    } catch {
      // The text stays in the page.
    }
  }
  hasUnsaved.value = session.size > 0
}

// The browser asks before it closes a page with such texts.
addEventListener("beforeunload", (event) => hasUnsaved.peek() && event.preventDefault())

const kept = (key: string): string | undefined => {
  try {
    return session.has(key) ? session.get(key) : (localStorage.getItem(key) ?? undefined)
  } catch {
    return undefined
  }
}

const keyOf = ({ draft, id }: Place): string => (draft === undefined ? `workshop ${id}` : `workshop ${id} ${draft}`)

export const keepCode = (place: Place, code: string): void => keep(keyOf(place), code)

/** The solution or the draft that a place names, or else the visitor's own program. A link's program is not read. */
export const codeOf = (place: Place): string =>
  !Object.hasOwn(tasks, place.id)
    ? ""
    : place.draft === solution
      ? wayOf(place.id)
      : (kept(keyOf(place)) ?? startOf(place.id))

/** Stands in a place for the unchanged solution, instead of the name of a draft. */
export const solution = "solution"

const origins = ["changed link", "changed solution", "earlier program"] as const

/** Whether a place shows the program of a link, or a draft that was made from such a program. */
export const isFromLink = ({ code, draft }: Place): boolean =>
  code !== undefined || draft?.startsWith("changed link") === true

/** The names of a challenge's drafts. The drafts of each origin are numbered from 1. */
export const draftsOf = (id: string, among: ReadonlyArray<string> = origins): ReadonlyArray<string> =>
  among.flatMap((origin) => {
    const names: Array<string> = []
    while (kept(`workshop ${id} ${origin} ${names.length + 1}`) !== undefined) {
      names.push(`${origin} ${names.length + 1}`)
    }
    return names
  })

/** Stores a program as a new draft, and returns the place of that draft. */
export const addDraft = ({ flags, id }: Place, origin: (typeof origins)[number], code: string): Place => {
  const place = { id, flags, draft: `${origin} ${draftsOf(id, [origin]).length + 1}` }
  keepCode(place, code)
  return place
}

/**
 * The first program of a challenge. Without one of its own, it continues the program that passed the previous
 * challenge, or that is still in its official tests. A program that has failed those tests comes before our solution.
 */
export const startOf = (id: string): string => {
  const { start } = tasks[id]!
  const before = ids[ids.indexOf(id) - 1]!
  return start === undefined
    ? (candidateOf(before) ?? kept(`workshop ${before} passed`) ?? kept(`workshop ${before} failed`) ?? wayOf(before))
    : programs[start]!
}

const readPassed = (): ReadonlySet<string> => new Set((kept("workshop passed") ?? "").split(" "))

/** The challenges that the visitor has passed, in any tab. */
export const passed = signal(readPassed())

addEventListener("storage", () => (passed.value = readPassed()))

/** The program of a challenge whose official tests have not ended. */
export const candidateOf = (id: string): string | undefined => kept(`workshop ${id} candidate`)

/** Stores that program. It is undefined for WebAssembly, which is too large for the storage. */
export const keepCandidate = (id: string, code: string | undefined): void => keep(`workshop ${id} candidate`, code)

/**
 * Records the end of the official tests. `code` is their program, if it was written in the editor. A failure withdraws
 * only a pass of the same program, which releases up to 0.10 granted before those tests.
 */
export const settle = (id: string, isPassed: boolean, code: string | undefined): void => {
  // Another tab may have stored a later candidate.
  if (candidateOf(id) === code) {
    keepCandidate(id, undefined)
  }
  if (!isPassed && code !== undefined) {
    keep(`workshop ${id} failed`, code)
  }
  if (isPassed || (code !== undefined && code === kept(`workshop ${id} passed`))) {
    if (code !== undefined) {
      keep(`workshop ${id} passed`, code)
    }
    passed.value = new Set([...readPassed(), id].filter((each) => isPassed || each !== id))
    keep("workshop passed", [...passed.value].join(" "))
  }
}

/** The content of the address. */
export interface Place {
  readonly id: string
  /** The flags that the visitor has set. With a `strategy`, our own nodes run, and these are all flags of the test. */
  readonly flags: Flags
  /** The name of the draft in the editor, or {@link solution}. */
  readonly draft?: string | undefined
  /** A program that came with the link, as {@link pack} returns it. */
  readonly code?: string | undefined
  /** How the run of that program ended, packed as well. */
  readonly seen?: string | undefined
}

/**
 * Reads the address, which may be an old link to a scenario of the playground. While the address shows a link that the
 * visitor has made, the state of the history's entry has the visitor's own address.
 */
export const readPlace = (): Place => {
  const parameters = new URLSearchParams((history.state ?? location.hash).slice(1))
  const scenario = parameters.get("challenge")
  const id = scenario ?? [...parameters.keys()][0] ?? ""
  const entry = entryOf(id)
  if (entry === undefined) {
    return { id: ids.find((each) => !passed.peek().has(each)) ?? "1", flags: {} }
  }
  const { [id]: _id, challenge: _challenge, code, draft, seen, step: _step, ...flags } = Object.fromEntries(parameters)
  const isOurs = scenario !== null || !Object.hasOwn(tasks, id)
  return {
    id,
    flags: { ...(isOurs && { strategy: entry.strategies[0]!.name }), ...flags },
    // Another browser does not have the draft.
    draft: [solution, ...draftsOf(id)].find((name) => name === draft),
    code,
    seen
  }
}

export const toHash = ({ flags, id, ...program }: Place): string => {
  const given = Object.entries({ ...flags, ...program }).filter(([, value]) => value !== undefined)
  return given.length === 0 ? `#${id}` : `#${id}&${new URLSearchParams(given as Array<[string, string]>).toString()}`
}

/** The flags with which a visitor's program is tested: official, strict, and perhaps shorter. */
export const usualFlags = (id: string): Flags => {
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

/** Compresses a text for the address, in the format of zlib, whose checksum reveals a damaged link. */
export const pack = async (text: string): Promise<string> => {
  const stream = new Blob([text]).stream().pipeThrough(new CompressionStream("deflate"))
  return Base64Url.encode(new Uint8Array(await new Response(stream).arrayBuffer()))
}

/** Undefined if the text is damaged. Links up to 0.6.0 lack zlib's checksum, and its first byte 0x78. */
export const unpack = (packed: string): Promise<string | undefined> =>
  unpackText(packed, /^e[A-P]/.test(packed) ? "deflate" : "deflate-raw").catch(() => undefined)
