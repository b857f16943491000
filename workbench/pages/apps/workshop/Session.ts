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
import { errorOf, type Mistake, whyStopped } from "./advice.ts"
import type { Answer, Judged, Request, Test } from "./Answer.ts"
import * as Editor from "./Editor.ts"
import * as Passes from "./Passes.ts"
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
  | { readonly kind: "refused"; readonly headline: string; readonly text: string }

export const view = signal<View>({ kind: "idle" })

/** The progress of the current run; undefined while nothing runs. */
export const progress = signal<Progress | "judging" | undefined>(undefined)

/** The result so far of the search for a failure's moment. */
export const search = signal<Extract<Answer, { readonly kind: "moment" }> | undefined>(undefined)

/** The program on the stage, once it has passed the short test, and the state of its official tests. */
const candidate = signal<Passes.Candidate | undefined>(undefined)
export const trial = computed(() => Passes.trials.value.find((each) => each.candidate === candidate.value))

/** The official test that the stage shows in place of the test of the address, because the program has failed it. */
export const failedTest = signal<Scenario | undefined>(undefined)

/** The test that the stage shows, or that the next run will take. */
export const scenario = computed(() => failedTest.value ?? Saved.scenarioOf(place.value))

/** The run whose steps explain the failure: the smallest run, or the whole run once its moment is found. */
export const watched = signal<Judged | "searching" | undefined>(undefined)

/** The number of hints that the visitor has asked for. A new run may fail for another reason, so it has none. */
export const hints = signal(0)

export const runner = Runner.make()
const background = Runner.make({ isIdle: true })

/** The last test that was run, and the text of the editor and the address at that time. */
let last: Test | undefined
export let tested = ""
let testedAt = place.peek()

/** The text of the program on the stage; undefined for WebAssembly and for our own nodes. */
export const testedCode = (): string | undefined => (last?.program && !last.program.wasm ? tested : undefined)

/** Whether the program on the stage came with a link. */
export const isFromLink = (): boolean => testedCode() !== undefined && Saved.isFromLink(testedAt)

/** The text of the editor. */
export const text = signal("")

/** Whether the stage shows the result of another program than the one in the editor. */
export const isOutdated = computed(() => {
  const [{ kind }, edited] = [view.value, text.value]
  return kind !== "idle" && kind !== "refused" && (testedCode() ?? edited) !== edited
})

/** The link that the visitor has made, while the address shows it. */
export const link = signal<string | undefined>(undefined)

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
  text.value = editor.text()
  link.value = undefined
  // Browsers limit how often the address may change.
  if (location.hash !== Saved.toHash(place.peek())) {
    history.replaceState(undefined, "", Saved.toHash(place.peek()))
  }
}

export const editor = Editor.make(keep)

/** Replaces the whole program. This can be undone only until a reload, so a draft keeps the old text. */
export const replaceProgram = (text: string): void => {
  const { flags, id } = place.peek()
  if (!Object.hasOwn(tasks, id)) {
    return
  }
  // The new program is the visitor's own, and the program of a link must not become one of the visitor's.
  if (Saved.isFromLink(place.peek())) {
    choose()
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
    editor.follow(Saved.codeOf(now))
    text.value = editor.text()
  }
}

addEventListener("storage", catchUp)
// A page that comes back from the browser's cache has missed those events.
addEventListener("pageshow", catchUp)

/** Puts the program into the address, with the test that the stage shows for it, and the picture of its verdict. */
export const share = async (): Promise<void> => {
  const now = place.peek()
  const text = editor.text()
  const ending = endingOf(text)
  const failed = testedCode() === text ? failedTest.peek() : undefined
  const { flags } = failed === undefined ? now : Saved.placeOf(failed)
  const [code, seen] = [await Saved.pack(text), ending && (await Saved.pack(JSON.stringify(ending)))]
  if (place.peek() === now && editor.text() === text) {
    history.replaceState(Saved.toHash(now), "", Saved.toHash({ id: now.id, flags, code, seen }))
    link.value = location.href
  }
}

type SharedResult = Pick<Conclusion, "headline" | "moment">

/** How the program that came with the link ended for its author. */
export const ending = signal<SharedResult | undefined>(undefined)

const endingOf = (text: string): SharedResult | undefined => {
  const now = view.peek()
  const conclusion = testedCode() === text && "run" in now ? toldOf(now.run).conclusion : undefined
  return conclusion && { headline: conclusion.headline, moment: conclusion.moment }
}

/** The run that the headline and the reason of a verdict are about, which is the run whose steps are drawn. */
export const toldOf = (run: Judged): Judged => (typeof watched.value === "object" ? watched.value : run)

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
  const name = `${now.id} ${linked === undefined ? now.draft : now.code}`
  const own = Saved.codeOf({ id: now.id, flags: now.flags })
  editor.show(name, linked ?? Saved.codeOf(place.peek()), isWay.peek() ? own : undefined)
  text.value = editor.text()
}

// Each change of the place rewrites the address.
place.subscribe(() => (link.value = undefined))

/** Shows a draft or the solution, or else the visitor's own program. The run stays on the stage. */
export const choose = (draft?: string): void => {
  const { flags, id } = place.peek()
  place.value = { id, flags, draft }
  history.pushState(undefined, "", Saved.toHash(place.peek()))
  void showProgram()
}

/**
 * Runs the program, with the test that the form holds. A changed program gets the whole test: the few operations
 * that broke the old one prove nothing.
 */
export const runProgram = (): void => {
  const form = document.querySelector<HTMLFormElement>("#test .is-changed")
  if (form !== null) {
    return form.requestSubmit()
  }
  const isNew = last !== undefined && tested !== editor.text()
  void (isNew && "operations" in place.peek().flags ? change({}) : run())
}

/** Whether the current test is that of the challenge. Any other test may be easier. */
export const isOfficial = (): boolean => Object.keys(place.peek().flags).every((name) => name === "interventions")

/** Runs the current scenario. A running replay continues `from` the moment that the visitor has changed. */
export const run = (from?: number): void => {
  const now = place.peek()
  const isReplay = from !== undefined && view.peek().kind === "replay"
  const program = now.flags["strategy"] === undefined ? (dropped.peek() ?? Saved.programOf(editor.text())) : undefined
  stop()
  last = { scenario: Saved.scenarioOf(now), program }
  tested = editor.text()
  testedAt = now
  batch(() => {
    failedTest.value = undefined
    progress.value = notStarted
    view.value = isReplay ? view.peek() : { kind: "idle" }
  })
  editor.mark(undefined)
  runner.run(last, (answer) => batch(() => receive(answer, isReplay ? from : undefined)))
  reveal(".watch")
}

/** Ends all work on the run on the stage, except for official tests that can earn a pass. */
export const stop = (): void => {
  runner.stop()
  background.stop()
  const left = candidate.peek()
  candidate.value = undefined
  if (left?.isFromLink) {
    Passes.dismiss(left)
  }
  progress.value = undefined
  search.value = undefined
  watched.value = undefined
  hints.value = 0
}

/** Searches for the smallest run while the visitor reads the verdict. */
const shrink = (): void => {
  watched.value = "searching"
  background.run({ ...last!, search: "smallest" }, (answer) => {
    if (answer.kind !== "progress") {
      watched.value = answer.kind === "watched" ? answer.run : undefined
    }
  })
}

/** Shows the official test that a program has failed. */
const showFailure = ({ candidate: failed, ending, scenario }: Passes.Trial): void => {
  stop()
  Passes.dismiss(failed)
  last = { scenario: scenario ?? Saved.scenarioOf(place.peek()), program: failed.program }
  tested = failed.code ?? editor.text()
  failedTest.value = last.scenario
  receive(ending!)
}

/** Goes back to the challenge of a program that has failed an official test after the visitor moved on. */
export const returnTo = (failed: Passes.Trial): void => {
  const { draft, id, program } = failed.candidate
  history.pushState(undefined, "", Saved.toHash({ id, flags: {}, draft }))
  batch(() => {
    enter()
    testedAt = place.peek()
    dropped.value = program.wasm && { name: program.name!, wasm: program.wasm }
    showFailure(failed)
  })
  reveal(".watch")
}

/** Searches for the moment at which the last test went wrong. */
export const pinpoint = (): void => {
  search.value = { kind: "moment", isOver: false }
  background.run({ ...last!, search: "moment" }, (answer) => {
    if (answer.kind !== "progress") {
      search.value = answer.kind === "moment" ? answer : { kind: "moment", isOver: true }
      watched.value = (answer.kind === "moment" && answer.run?.data.strip && answer.run) || watched.peek()
    }
  })
}

/** Goes to the scenario of a run that the command line has stored. */
export const openStored = (results: string): void =>
  read({ stored: results }, refuseFile, (scenario) => (location.hash = toLink(scenario)))

export const refuseFile = (problem: string): void => {
  stop()
  refuse(cannotOpen, problem)
}

const cannotOpen = "This file cannot be opened."

const refuse = (headline: string, problem: string): void => {
  view.value = { kind: "refused", headline, text: problem }
  reveal(".watch")
}

/** Runs the test of a form's arguments, which may belong to another challenge. */
export const submit = (words: ReadonlyArray<string>, withField: (refusal: string) => string): void =>
  read(
    { words },
    (problem) => refuse(cannotRun, withField(problem)),
    (scenario) => {
      // A link's program and a draft belong to their challenge.
      const now = place.peek()
      const next = { ...(scenario.challenge === now.id && now), ...Saved.placeOf(scenario) }
      history.pushState(undefined, "", Saved.toHash(next))
      enter()
      run()
    }
  )

const cannotRun = "This test cannot run."

/** Lets the worker read a scenario, which it may refuse. */
const read = (request: Request, onRefusal: (problem: string) => void, onRead: (scenario: Scenario) => void): void => {
  stop()
  runner.run(request, (answer) => {
    if (answer.kind === "opened") {
      onRead(answer.scenario)
    } else if ("problem" in answer) {
      onRefusal(answer.problem)
    }
  })
}

/** Handles an answer of the worker. Without `from`, a run is not replayed. */
const receive = (answer: Answer, from?: number): void => {
  const code = testedCode()
  progress.value = answer.kind === "progress" ? answer.progress : answer.kind === "judging" ? answer.kind : undefined
  if (answer.kind === "judged") {
    const { run } = answer
    const { program } = last!
    last = { program, scenario: run.scenario }
    if ("shrink" in place.peek().flags && !("shrink" in run.scenario.flags)) {
      place.value = placeOf(run)
      history.replaceState(undefined, "", Saved.toHash(place.peek()))
    }
    view.value = from === undefined ? { kind: "judged", run } : { kind: "replay", run, from }
    if (run.conclusion.isValid && isOfficial() && program !== undefined) {
      const { draft, id } = testedAt
      candidate.value = Passes.submit({ id, draft, program, code, isFromLink: isFromLink() })
    } else if (!run.conclusion.isValid) {
      mark(code === undefined ? undefined : errorOf(run))
      void (Finding.first(run.data.summary) && shrink())
    }
  } else if (answer.kind === "failed") {
    const { mistake, text } = whyStopped(answer, code)
    mark(mistake)
    view.value = { kind: "failed", text, log: answer.logged ?? answer.log }
  } else if (answer.kind === "refused") {
    view.value = { kind: "refused", headline: cannotRun, text: answer.problem }
  }
}

/** Marks a line of the tested program, unless the editor has another text by now. */
const mark = (mistake: Mistake | undefined): void => editor.mark(editor.text() === tested ? mistake : undefined)

// A failed official test takes the place of the short test while the stage still shows that program.
trial.subscribe((now) => {
  if (now !== undefined && Passes.hasFailed(now)) {
    showFailure(now)
  }
})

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
    failedTest.value = undefined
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

/** Shows the place of the address, with an empty stage. Returns whether the editor keeps its program. */
const enter = (): boolean => {
  const before = place.peek()
  const next = Saved.readPlace()
  const isSame = next.id === before.id && next.draft === before.draft && next.code === before.code
  stop()
  batch(() => {
    place.value = next
    view.value = { kind: "idle" }
    failedTest.value = undefined
    dropped.value = isSame ? dropped.peek() : undefined
  })
  if (!isSame) {
    void showProgram()
    document.querySelector("h1")!.focus({ preventScroll: true })
    for (const part of document.querySelectorAll("html, .write, .watch")) {
      part.scrollTop = 0
    }
  }
  return isSame
}

// The address changes by a link or by Back.
addEventListener("hashchange", () => {
  const isSame = enter()
  const { code, flags } = place.peek()
  // A program that came with a link runs only when the visitor says so.
  if (flags["strategy"] !== undefined || (isSame && code === undefined)) {
    run()
  }
})
