/**
 * What the workshop is doing: the program in the editor, the test that it gets, and the run on the stage.
 *
 * Whatever is run leads here: the visitor's program, a strategy of ours or a stored run, with links cut and nodes
 * crashed by a click. All of that is in the address, so that Back undoes a change, and a link repeats a run.
 */
import { batch, signal } from "@preact/signals"
import { type Flags, type Scenario, toLink } from "../../runner/Scenario.ts"
import * as Finding from "../../engine/findings/Finding.ts"
import { notStarted, type Progress } from "../../engine/run/TestProgram.ts"
import type * as Moment from "../story/Moment.ts"
import { isCalm } from "../story/Player.tsx"
import type { Mark } from "../strip/Strip.ts"
import { errorOf, type Mistake, mistakeIn, slipIn } from "./advice.ts"
import type { Answer, Judged, Smallest, Test } from "./Answer.ts"
import * as Editor from "./Editor.ts"
import * as Runner from "./Runner.ts"
import * as State from "./State.ts"
import { tasks } from "./tasks.ts"

export const place = signal(State.readPlace())

/** What is on the stage. `from`: the time at which the replay of a run begins, in microseconds. */
export type View =
  | { readonly kind: "idle" }
  | { readonly kind: "replay"; readonly run: Judged; readonly from: number }
  | { readonly kind: "judged"; readonly run: Judged }
  | { readonly kind: "failed"; readonly text: string; readonly log: ReadonlyArray<string> }

export const view = signal<View>({ kind: "idle" })

/** How far the current run is; undefined if there is none. */
export const progress = signal<Progress | "judging" | undefined>(undefined)

/**
 * What a search in the background has found so far: after a pass, how many official tests the program passes, and after
 * a failure the moment at which it happened.
 */
export const search = signal<Searched | undefined>(undefined)
type Searched = Extract<Answer, { readonly isOver: boolean }>

/** The smallest run that fails like the run on the stage. */
export const smallest = signal<Smallest | "searching" | undefined>(undefined)

const runner = Runner.make()
const background = Runner.make({ isIdle: true })

/** Loads the worker, so that the first run begins at once. */
export const prepare = runner.prepare

/** The last test that was run, and the text of the editor at that time. */
let last: Test | undefined
let tested = ""

/** A program in WebAssembly that was dropped on the page, in place of the editor's. */
export const dropped = signal<{ readonly name: string; readonly wasm: ArrayBuffer } | undefined>(undefined)

/** Whether the editor shows a way to solve the challenge, and not the visitor's program. */
export const isWay = signal(false)

/** The ways that the visitor has changed. */
const ways = new Map<string, string>()

/** Keeps what the visitor writes: in the address if the program came with a link, so that their own is kept, too. */
const keep = (): void => {
  const now = place.peek()
  const text = editor.text()
  if (isWay.peek()) {
    ways.set(now.id, text)
  } else if (now.code !== undefined) {
    void share()
  } else if (text !== State.codeOf(now.id)) {
    State.keepCode(now.id, text)
  }
}

export const editor = Editor.make({ onChange: keep, onRun: () => runProgram() })

// Another tab has changed the program. Without this, the next key here would overwrite that work.
addEventListener("storage", () => {
  const { code, id } = place.peek()
  if (code === undefined && !isWay.peek() && ownCode(id) !== editor.text()) {
    editor.write(ownCode(id))
  }
})

/** Marks the lines of a step in the editor. */
export const annotate = (marks: ReadonlyArray<Mark>): void => editor.annotate(marks, tested)

/** Puts the program into the address, with the picture of its verdict if it has one. */
export const share = async (): Promise<void> => {
  const { seen: _seen, ...now } = place.peek()
  const before = place.peek()
  const text = editor.text()
  const code = await State.pack(text)
  const ending = endingOf(text)
  const shared = { ...now, code, ...(ending !== undefined && { seen: await State.pack(JSON.stringify(ending)) }) }
  if (place.peek() === before && editor.text() === text) {
    // The visitor's own program stays theirs.
    place.value = before.code === undefined ? before : shared
    history.replaceState(undefined, "", State.toHash(shared))
  }
}

/** How a run ended, as a picture. */
interface Ending {
  readonly headline: ReadonlyArray<Moment.Said>
  readonly moment: Moment.Moment
}

/** How the program that came with the link ended for its author. */
export const ending = signal<Ending | undefined>(undefined)

const endingOf = (text: string): Ending | undefined => {
  const now = view.peek()
  const isOfText = last?.program !== undefined && "files" in last.program && tested === text
  return isOfText && "run" in now ? { headline: now.run.outcome.headline, moment: now.run.outcome.moment } : undefined
}

/** Reads the ending in a link, which may have been cut off. */
const readEnding = (seen: string): Promise<Ending | undefined> =>
  State.unpack(seen)
    .then((text) => JSON.parse(text) as Ending)
    .catch(() => undefined)

/** Shows the program that came with the link, or else the visitor's own. */
export const showProgram = async (): Promise<void> => {
  const now = place.peek()
  const text = now.code === undefined ? ownCode(now.id) : await State.unpack(now.code)
  const seen = now.seen === undefined ? undefined : await readEnding(now.seen)
  if (place.peek() === now) {
    isWay.value = false
    ending.value = seen
    editor.show(now.code === undefined ? now.id : "link", text)
  }
}

const ownCode = (id: string): string => (Object.hasOwn(tasks, id) ? State.codeOf(id) : "")

/** Shows a way to solve the challenge, for visitors who ask for it. Their own program is kept. */
export const showWay = (): void => {
  const { id } = place.peek()
  const own = editor.text()
  isWay.value = true
  editor.show("way", ways.get(id) ?? State.wayOf(id), own)
}

/** Runs the program. The few operations that broke another program prove nothing, so a new one gets the whole test. */
export const runProgram = (): void => {
  const isNew = last !== undefined && tested !== editor.text()
  void (isNew && "operations" in place.peek().flags ? change({}) : run())
}

/** Whether the current test is that of the challenge. Any other may be easier. */
export const isOfficial = (): boolean => Object.keys(place.peek().flags).every((name) => name === "interventions")

/** Runs the current scenario. A replay that is under way goes on `from` the moment that the visitor has changed. */
export const run = (from?: number): void => {
  const now = place.peek()
  const isReplay = from !== undefined && view.peek().kind === "replay"
  const program =
    now.flags["strategy"] === undefined ? (dropped.peek() ?? { files: State.filesOf(editor.text()) }) : undefined
  stop()
  last = { scenario: State.scenarioOf(now), program }
  tested = editor.text()
  batch(() => {
    progress.value = notStarted
    view.value = isReplay ? view.peek() : { kind: "idle" }
  })
  editor.unmark()
  runner.run(last, (answer) => batch(() => receive(answer, isReplay ? from : undefined)))
  reveal(".watch")
}

export const stop = (): void => {
  runner.stop()
  background.stop()
  progress.value = undefined
  search.value = undefined
  smallest.value = undefined
}

/** Searches for the smallest run while the visitor reads the verdict. */
const shrink = (): void => {
  smallest.value = "searching"
  background.run({ ...last!, search: "smallest" }, (answer) => {
    if (answer.kind === "smallest" || answer.kind === "failed") {
      smallest.value = answer.kind === "smallest" ? answer.run : undefined
    }
  })
}

/** Repeats the official test until it fails, and takes the pass back if it does. */
const confirm = (id: string): void => {
  search.value = { kind: "passed", tests: 0, isOver: false }
  background.run({ ...last!, search: "failure" }, (answer) =>
    batch(() => {
      if (answer.kind === "passed") {
        search.value = answer
      } else if (answer.kind === "judged" || answer.kind === "failed") {
        State.fail(id)
        receive(answer)
      }
    })
  )
}

/** Searches for the moment at which the last test went wrong. */
export const pinpoint = (): void => {
  search.value = { kind: "moment", isOver: false }
  background.run({ ...last!, search: "moment" }, (answer) => {
    search.value =
      answer.kind === "moment" ? answer : answer.kind === "failed" ? { kind: "moment", isOver: true } : search.peek()
  })
}

/** Goes to the scenario of a run that the command line has stored. */
export const openStored = (results: string): void => runner.run({ stored: results }, (answer) => receive(answer))

/** Takes what the worker says. Without `from`, a run is not replayed. */
const receive = (answer: Answer, from?: number): void => {
  const { flags, id } = place.peek()
  const isScript = flags["strategy"] === undefined && dropped.peek() === undefined
  progress.value = answer.kind === "progress" ? answer.progress : answer.kind === "judging" ? answer.kind : undefined
  if (answer.kind === "opened") {
    location.hash = toLink(answer.scenario)
  } else if (answer.kind === "judged") {
    const { run } = answer
    last = { ...last!, scenario: run.scenario }
    if ("shrink" in flags && !("shrink" in run.scenario.flags)) {
      const { strategy } = flags
      const shrunk = { ...run.scenario, flags: { ...(strategy !== undefined && { strategy }), ...run.scenario.flags } }
      place.value = { ...place.peek(), ...State.placeOf(shrunk) }
      history.replaceState(undefined, "", State.toHash(place.peek()))
    }
    view.value = from === undefined ? { kind: "judged", run } : { kind: "replay", run, from }
    if (run.outcome.isValid && isOfficial()) {
      State.pass(id, isScript ? tested : undefined)
      if (last?.program !== undefined) {
        confirm(id)
      }
    } else if (!run.outcome.isValid) {
      mark(isScript ? errorOf(run, tested) : undefined)
      void (Finding.first(run.data.summary) && shrink())
    }
  } else if (answer.kind === "failed") {
    const { log, node, problem } = answer
    const slip = isScript ? slipIn(problem, editor.text()) : undefined
    const mistake = slip ?? (isScript ? mistakeIn([problem, ...log].join("\n"), editor.text()) : undefined)
    mark(mistake)
    const said =
      slip?.message ?? problem.replace(/^ended: /, "").replace(/, expected it to run until the test is over$/, "")
    const places = [node && `on ${node}`, mistake?.line && `${node ? "" : "in "}line ${mistake.line}`]
    const where = places.filter(Boolean).join(", ")
    view.value = {
      kind: "failed",
      text: where === "" ? said : `${where[0]!.toUpperCase()}${where.slice(1)}: ${said}`,
      log
    }
  }
}

/** Marks the line of a mistake, if it is known. */
const mark = ({ line, message }: Mistake = { message: "" }): void => {
  if (line !== undefined) {
    editor.mark(message, line)
  }
}

/** Runs another test of the same challenge. */
export const change = (flags: Flags, from?: number): void => {
  place.value = { ...place.peek(), flags }
  history.pushState(undefined, "", State.toHash(place.value))
  run(from)
}

/** Shows a part of the page, on screens where the parts are below each other. */
export const reveal = (selector: string): void =>
  document.querySelector(selector)!.scrollIntoView({ behavior: isCalm ? "auto" : "smooth" })

/** Follows a link to another challenge, program or test, and Back. */
const arrive = (isAsked = false): void => {
  const before = place.peek()
  const next = State.readPlace()
  const isSame = next.id === before.id && next.code === before.code
  stop()
  batch(() => {
    place.value = next
    view.value = { kind: "idle" }
  })
  if (!isSame) {
    void showProgram()
    document.querySelector("h1")!.focus({ preventScroll: true })
    for (const part of document.querySelectorAll("html, .write, .watch")) {
      part.scrollTop = 0
    }
  }
  // A program that came with a link runs only when the visitor says so.
  if (isAsked || next.flags["strategy"] !== undefined || (isSame && next.code === undefined)) {
    run()
  }
}

addEventListener("hashchange", () => arrive())

/** Runs a scenario, which may be one of another challenge. */
export const open = (scenario: Scenario): void => {
  history.pushState(undefined, "", State.toHash({ ...place.peek(), ...State.placeOf(scenario) }))
  arrive(true)
}
