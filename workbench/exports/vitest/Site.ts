/** Finds the line of the user's program in a stack, and quotes it. */
import { existsSync, readFileSync } from "node:fs"
import { relative } from "node:path"

/** A stack. It is formatted only when it is read, because source maps are slow. */
export interface Site {
  readonly stack?: string
}

/** The current stack, with enough frames to get from a function of Effect or Node to its caller. */
export const here = (frames = 16, callee?: (...args: never) => unknown): Site => {
  const { stackTraceLimit } = Error
  const site = {}
  Error.stackTraceLimit = frames
  Error.captureStackTrace(site, callee)
  Error.stackTraceLimit = stackTraceLimit
  return site
}

/** Whether the user's program has made the current call, other than through `Effect.gen`, which is no step itself. */
export const isCalledByUser = (): boolean => {
  const { prepareStackTrace } = Error
  Error.prepareStackTrace = (_error, calls) =>
    calls.map((call) => `    at ${call.getFunctionName()} (${call.getFileName()}:1:1)`).join("\n")
  const { stack = "" } = here()
  Error.prepareStackTrace = prepareStackTrace
  return placeOf({ stack: stack.split(/^ +at gen \(.*node_modules/m, 1)[0]! }) !== undefined
}

/** The `file:line` of the innermost call by the user. The frames below Effect's run loop belong to another fiber. */
export const placeOf = (site: Site | undefined): string | undefined =>
  placesOf(site).find((place) => !place.includes("node_modules"))

/** As {@link placeOf}, but it accepts a library. */
export const anyPlaceOf = (site: Site | undefined): string | undefined => placesOf(site)[0]

const placesOf = (site: Site | undefined): ReadonlyArray<string> =>
  [...(site?.stack ?? "").split(/\brunLoop \(/, 1)[0]!.matchAll(frame)]
    .map(([, place]) => place!)
    .filter((place) => !/^(node|null|undefined):|workbench\W(world|run|exports)/.test(place))

/** A frame is `at name (place)` or `at place`. A folder may have parentheses too, so only the end tells them apart. */
const frame = /^ +at (?:.*? \((?=.*\)$))?(?:file:\/\/)?(.*:\d+):\d+\)?$/gm

/** The distinct places of the user's program in these sites. */
export const distinct = (sites: ReadonlyArray<Site | undefined>): ReadonlyArray<string> => [
  ...new Set(sites.flatMap((site) => placeOf(site) ?? []))
]

/** The line of output for a place, or none if there is no such place. */
export const quote = (label: string, place = ""): ReadonlyArray<string> => {
  const [, file = "", line] = /^(.*):(\d+)$/.exec(place) ?? []
  const path = [file, decodeURI(file.replaceAll(/%(?![\dA-F]{2})/g, "%25"))].find((each) => existsSync(each))
  const code = path && readFileSync(path, "utf8").split("\n")[Number(line) - 1]
  return code === undefined ? [] : [`  ${label.padEnd(11)} ${relative(".", path!)}:${line}  ${code.trim()}`]
}
