/**
 * The state of the workshop: the program in the editor, its test, and the run on the stage.
 *
 * Every run starts here: the visitor's program, one of our strategies or a stored run, with links cut and nodes crashed
 * by a click. The address holds the whole test, so Back undoes a change, and a link repeats a run.
 */
import { batch, computed, signal } from "@preact/signals"
import { type Flags, type Scenario, toLink } from "../../../plan/Scenario.ts"
import * as Finding from "../../../checkers/findings/Finding.ts"
import { notStarted, type Progress } from "../../../run/TestProgram.ts"
import type { Conclusion } from "../../data/Conclusion.ts"
import * as Moment from "../../data/Moment.ts"
import { isCalm } from "../../views/Player.tsx"
import { errorOf, errorOfFailed, slipIn } from "./advice.ts"
import type { Answer, Judged, Test } from "./Answer.ts"
import * as Editor from "./Editor.ts"
import * as Runner from "./Runner.ts"
import * as Saved from "./Saved.ts"
import { tasks } from "./tasks.ts"

export const place = signal(Saved.readPlace())

/** The content of the stage. `from`: the time at which the replay of a run begins, in microseconds. */
export type View =
  | { readonly kind: "idle" }
  | { readonly kind: "replay"; readonly run: Judged; readonly from: number }
  | { readonly kind: "judged"; readonly run: Judged }
  | { readonly kind: "failed"; readonly text: string; readonly log: ReadonlyArray<string> }

export const view = signal<View>({ kind: "idle" })

/** The progress of the current run; undefined while nothing runs. */
export const progress = signal<Progress | "judging" | undefined>(undefined)

/** The result so far of a search in the background: of the official tests after a pass, or for a failure's moment. */
export const search = signal<Extract<Answer, { readonly isOver: boolean }> | undefined>(undefined)

/** The run whose steps explain the failure: the smallest run, or the whole run once its moment is found. */
export const watched = signal<Judged | "searching" | undefined>(undefined)

/** The number of hints that the visitor has asked for. A new run may fail for another reason, so it has none. */
export const hints = signal(0)

export const runner = Runner.make()
const background = Runner.make({ isIdle: true })

/** The last test that was run, and the text of the editor at that time. */
let last: Test | undefined
export let tested = ""

/** A program in WebAssembly that was dropped on the page, in place of the editor's. */
export const dropped = signal<{ readonly name: string; readonly wasm: ArrayBuffer } | undefined>(undefined)

/** Whether the editor shows a way to solve the challenge, and not a program of the visitor. */
export const isWay = computed(() => place.value.draft === Saved.solution)

/** The names of the challenge's drafts. */
export const drafts = signal<ReadonlyArray<string>>([])

/** Whether a part of the link that the visitor has opened could not be read. */
export const isDamaged = signal(false)

/** Saves an edit, and makes the address lead to it. The first edit of a link or a solution makes a draft. */
const keep = (): void => {
  const now = place.peek()
  if (now.code === undefined && !isWay.peek()) {
    Saved.keepCode(now, editor.text())
  } else {
    place.value = Saved.addDraft(now, isWay.peek() ? "changed solution" : "changed link", editor.text())
    drafts.value = Saved.draftsOf(now.id)
    ending.value = undefined
  }
  isDamaged.value = false
  // Browsers limit how often the address may change.
  if (location.hash !== Saved.toHash(place.peek())) {
    history.replaceState(undefined, "", Saved.toHash(place.peek()))
  }
}

export const editor = Editor.make({ onChange: keep, onRun: () => runProgram() })

/** Replaces the whole program. This can be undone only until a reload, so a draft keeps the old text. */
export const replaceProgram = (text: string): void => {
  const { flags, id } = place.peek()
  if (!Object.hasOwn(tasks, id)) {
    return
  }
  const others = drafts.peek().filter((draft) => draft !== place.peek().draft)
  const known = [text, Saved.startOf(id), ...others.map((draft) => Saved.codeOf({ id, flags, draft }))]
  if (!known.includes(editor.text())) {
    Saved.addDraft(place.peek(), "earlier program", editor.text())
    drafts.value = Saved.draftsOf(id)
  }
  dropped.value = undefined
  editor.write(text)
}

/** Shows the work of other tabs, which the next keystroke here would otherwise overwrite. */
const catchUp = (): void => {
  const now = place.peek()
  drafts.value = Saved.draftsOf(now.id)
  if (now.code === undefined && Saved.codeOf(now) !== editor.text()) {
    void showProgram()
  }
}

addEventListener("storage", catchUp)
// A page that comes back from the browser's cache has missed those events.
addEventListener("pageshow", catchUp)

/** Puts the program into the address, with the picture of its verdict if it has one. */
export const share = async (): Promise<void> => {
  const now = place.peek()
  const text = editor.text()
  const ending = endingOf(text)
  const [code, seen] = [await Saved.pack(text), ending && (await Saved.pack(JSON.stringify(ending)))]
  if (place.peek() === now && editor.text() === text) {
    history.replaceState(Saved.toHash(now), "", Saved.toHash({ id: now.id, flags: now.flags, code, seen }))
  }
}

type SharedResult = Pick<Conclusion, "headline" | "moment">

/** How the program that came with the link ended for its author. */
export const ending = signal<SharedResult | undefined>(undefined)

const endingOf = (text: string): SharedResult | undefined => {
  const now = view.peek()
  const isOfText = last?.program !== undefined && "files" in last.program && tested === text
  return isOfText && "run" in now
    ? { headline: now.run.conclusion.headline, moment: now.run.conclusion.moment }
    : undefined
}

/** The result in a link, or undefined if it is damaged. It is built anew, so the stage can always draw it. */
const readResult = (json = ""): SharedResult | undefined => {
  try {
    const { headline, moment: { badges = {} } = {} }: Partial<SharedResult> = JSON.parse(json)
    const nodes = Object.keys(badges)
    const knowing = nodes.filter((node) => badges[node] === "has")
    return {
      headline: headline!.map(({ isBad, text }) => ({ text: String(text), isBad })),
      moment: Moment.ending(nodes, knowing)
    }
  } catch {
    return undefined
  }
}

/** Shows the program of the address. If the program of a link is damaged, shows the visitor's own. */
export const showProgram = async (): Promise<void> => {
  const now = place.peek()
  const linked = now.code === undefined ? undefined : await Saved.unpack(now.code)
  const seen = now.seen === undefined ? undefined : readResult(await Saved.unpack(now.seen))
  if (place.peek() !== now) {
    return
  }
  const isLost = now.code !== undefined && linked === undefined
  batch(() => {
    place.value = isLost ? { id: now.id, flags: now.flags } : now
    isDamaged.value = isLost || (now.seen !== undefined && seen === undefined)
    ending.value = isLost ? undefined : seen
    drafts.value = Saved.draftsOf(now.id)
  })
  const name = linked === undefined ? `${now.id} ${now.draft}` : "link"
  const own = Saved.codeOf({ id: now.id, flags: now.flags })
  editor.show(name, linked ?? Saved.codeOf(place.peek()), isWay.peek() ? own : undefined)
}

/** Shows a draft or the solution, or else the visitor's own program. The run stays on the stage. */
export const choose = (draft?: string): void => {
  const { flags, id } = place.peek()
  place.value = { id, flags, draft }
  history.pushState(undefined, "", Saved.toHash(place.peek()))
  void showProgram()
}

/** Runs the program. A changed program gets the whole test: the few operations that broke the old one prove nothing. */
export const runProgram = (): void => {
  const isNew = last !== undefined && tested !== editor.text()
  void (isNew && "operations" in place.peek().flags ? change({}) : run())
}

/** Whether the current test is that of the challenge. Any other test may be easier. */
export const isOfficial = (): boolean => Object.keys(place.peek().flags).every((name) => name === "interventions")

/** Runs the current scenario. A running replay continues `from` the moment that the visitor has changed. */
export const run = (from?: number): void => {
  const now = place.peek()
  const isReplay = from !== undefined && view.peek().kind === "replay"
  const program =
    now.flags["strategy"] === undefined ? (dropped.peek() ?? { files: Saved.filesOf(editor.text()) }) : undefined
  stop()
  last = { scenario: Saved.scenarioOf(now), program }
  tested = editor.text()
  batch(() => {
    progress.value = notStarted
    view.value = isReplay ? view.peek() : { kind: "idle" }
  })
  editor.mark(undefined)
  runner.run(last, (answer) => batch(() => receive(answer, isReplay ? from : undefined)))
  reveal(".watch")
}

export const stop = (): void => {
  runner.stop()
  background.stop()
  progress.value = undefined
  search.value = undefined
  watched.value = undefined
  hints.value = 0
}

/** Searches for the smallest run while the visitor reads the verdict. */
const shrink = (): void => {
  watched.value = "searching"
  background.run({ ...last!, search: "smallest" }, (answer) => {
    if (answer.kind === "watched" || answer.kind === "failed") {
      watched.value = answer.kind === "watched" ? answer.run : undefined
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
        Saved.setPassed(id, false)
        receive(answer)
      }
    })
  )
}

/** Searches for the moment at which the last test went wrong. */
export const pinpoint = (): void => {
  search.value = { kind: "moment", isOver: false }
  background.run({ ...last!, search: "moment" }, (answer) => {
    if (answer.kind === "moment" || answer.kind === "failed") {
      search.value = answer.kind === "moment" ? answer : { kind: "moment", isOver: true }
      watched.value = (answer.kind === "moment" && answer.run?.data.strip && answer.run) || watched.peek()
    }
  })
}

/** Goes to the scenario of a run that the command line has stored. */
export const openStored = (results: string): void => runner.run({ stored: results }, (answer) => receive(answer))

/** Handles an answer of the worker. Without `from`, a run is not replayed. */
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
      place.value = placeOf(run)
      history.replaceState(undefined, "", Saved.toHash(place.peek()))
    }
    view.value = from === undefined ? { kind: "judged", run } : { kind: "replay", run, from }
    if (run.conclusion.isValid && isOfficial()) {
      Saved.setPassed(id, true, isScript ? tested : undefined)
      if (last?.program !== undefined) {
        confirm(id)
      }
    } else if (!run.conclusion.isValid) {
      editor.mark(isScript ? errorOf(run, tested) : undefined)
      void (Finding.first(run.data.summary) && shrink())
    }
  } else if (answer.kind === "failed") {
    const { log, node, problem } = answer
    const slip = isScript ? slipIn(answer, editor.text()) : undefined
    const mistake = slip ?? (isScript ? errorOfFailed(answer, editor.text()) : undefined)
    editor.mark(mistake)
    const said =
      slip?.message ??
      problem.replace(/^ended: /, "").replace(/, expected it to run until the test is over(?=$|\. )/, "")
    const places = [node && `on ${node}`, mistake?.line && `${node ? "" : "in "}line ${mistake.line}`]
    const where = places.filter(Boolean).join(", ")
    view.value = {
      kind: "failed",
      text: where === "" ? said : `${where[0]!.toUpperCase()}${where.slice(1)}: ${said}`,
      log
    }
  }
}

/** The address of a run that was derived from the current test. */
const placeOf = ({ scenario }: Judged): Saved.Place => {
  const { strategy } = place.peek().flags
  const flags = { ...(strategy !== undefined && { strategy }), ...scenario.flags }
  return { ...place.peek(), ...Saved.placeOf({ ...scenario, flags }) }
}

/** Makes the smallest run the current test without running it again, and opens the form that changes it. */
export const adopt = (run: Judged): void => {
  background.stop()
  last = { ...last!, scenario: run.scenario }
  batch(() => {
    search.value = undefined
    place.value = placeOf(run)
    view.value = { kind: "judged", run }
  })
  history.pushState(undefined, "", Saved.toHash(place.peek()))
  document.querySelector<HTMLDetailsElement>("#test")!.open = true
  reveal("#test")
}

/** Runs another test of the same challenge. */
export const change = (flags: Flags, from?: number): void => {
  place.value = { ...place.peek(), flags }
  history.pushState(undefined, "", Saved.toHash(place.value))
  run(from)
}

/** Plays the film of a run from a time on, in microseconds. */
export const replay = (run: Judged, from: number): void => {
  view.value = { kind: "replay", run, from }
  reveal(".watch")
}

/** Scrolls to a part of the page, on screens where the parts are stacked. */
export const reveal = (selector: string): void =>
  document.querySelector(selector)!.scrollIntoView({ behavior: isCalm ? "auto" : "smooth" })

/** Handles a new address, from a link or from Back. */
const arrive = (isAsked = false): void => {
  const before = place.peek()
  const next = Saved.readPlace()
  const isSame = next.id === before.id && next.draft === before.draft && next.code === before.code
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

/** Runs a scenario, which may belong to another challenge. */
export const open = (scenario: Scenario): void => {
  const now = place.peek()
  const draft = scenario.challenge === now.id ? now.draft : undefined
  history.pushState(undefined, "", Saved.toHash({ ...now, ...Saved.placeOf(scenario), draft }))
  arrive(true)
}
