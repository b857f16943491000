/** Describes how real timers and I/O may have failed a simulation. */
import * as Site from "./Site.ts"

/** Names these resources of Node, or else a promise, and the remedies. `places` are further lines that started them. */
export const abandoned = (
  works: ReadonlyArray<{ readonly type: string; readonly site: Site.Site }>,
  places: ReadonlyArray<string>,
  patienceMillis: number
): ReadonlyArray<string> => {
  const counts = kinds.map((kind) => ({ kind, count: works.filter(({ type }) => kindOf(type) === kind).length }))
  const found = counts.filter(({ count }) => count > 0)
  const names = found.map(({ count, kind }) => (count === 1 || !kind.several ? kind.one : `${count} ${kind.several}`))
  const what = names.length === 0 ? "a promise" : new Intl.ListFormat("en-GB").format(names)
  const mayBeFull = [childProcess, pipe].every((kind) => found.some((each) => each.kind === kind))
  const started = new Set([...Site.distinct(works.map(({ site }) => site)), ...places])
  return [
    `The simulation stopped waiting for ${what} after ${patienceMillis / 1000} s of real time.`,
    ...[...started].flatMap((place) => Site.quote("started", place)),
    "The program may be stuck in real time too.",
    ...(mayBeFull
      ? ["A child process blocks when a pipe is full, so read or ignore both its stdout and its stderr."]
      : []),
    "If the program only needs more time, use Effect.sleep or a fake service instead, or wrap that effect in",
    "TestClock.withLive, which stops simulated time until the effect ends."
  ]
}

/** Explains why a failure stands although the second run has passed, and names the remedy. */
export const discardedPass: ReadonlyArray<string> = [
  "A second run passed, but does not count, because state that the first run left behind may have helped it.",
  "If the first run only waited for an import() or a connection, load modules and open connections before the test."
]

interface Kind {
  /** The types that `node:async_hooks` gives to such resources. */
  readonly types: RegExp
  readonly one: string
  /** Missing if the resources are not counted. */
  readonly several?: string
}

const childProcess: Kind = { types: /^PROCESSWRAP$/, one: "a child process", several: "child processes" }
const pipe: Kind = { types: /^PIPEWRAP$/, one: "an open pipe", several: "open pipes" }

const kinds: ReadonlyArray<Kind> = [
  { types: /^(Timeout|Immediate)$/, one: "a real timer" },
  childProcess,
  pipe,
  { types: /^(TCP|TCPSERVER|UDP)WRAP$/, one: "an open socket", several: "open sockets" },
  { types: /./, one: "real I/O" }
]

const kindOf = (type: string): Kind | undefined => kinds.find(({ types }) => types.test(type))
