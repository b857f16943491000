/**
 * The official tests of programs that have passed their short test. A challenge is passed once all of them have ended.
 *
 * They run in a worker of their own, one program after another, whatever the visitor does meanwhile. The browser's
 * storage holds the programs that wait, so their tests begin again after a reload.
 */
import { signal } from "@preact/signals"
import type { Scenario } from "../../../plan/Scenario.ts"
import type { Answer, Program } from "./Answer.ts"
import * as Runner from "./Runner.ts"
import * as Saved from "./Saved.ts"
import { ids } from "./tasks.ts"

/** A program that has passed the short test of a challenge. */
export interface Candidate {
  readonly id: string
  readonly draft?: string | undefined
  readonly program: Program
  /** The text of the program; undefined for WebAssembly. */
  readonly code: string | undefined
  /** Whether the program came with a link. Such a program is tested too, but earns no pass. */
  readonly isFromLink: boolean
}

/** How far the official tests of a candidate have got. */
export interface Trial {
  readonly candidate: Candidate
  readonly passed: number
  /** The test that is running, or that has failed. */
  readonly scenario?: Scenario
  readonly ending?: Extract<Answer, { readonly kind: "passed" | "judged" | "failed" | "refused" }>
}

export const hasFailed = ({ ending }: Trial): boolean => ending !== undefined && ending.kind !== "passed"

export const trials = signal<ReadonlyArray<Trial>>([])

const runner = Runner.make({ isIdle: true })

let running: Candidate | undefined

/**
 * Begins the official tests of a program, in place of those of the challenge's previous program. Returns the candidate
 * under which it is tested, which is the earlier one if the program is the same.
 */
export const submit = (candidate: Candidate): Candidate => {
  const { code, id, isFromLink, program } = candidate
  const before = trials.peek().find((trial) => trial.candidate.id === id && trial.candidate.isFromLink === isFromLink)
  if (before !== undefined && before.candidate.code === code && before.candidate.program.wasm === program.wasm) {
    return before.candidate
  }
  if (!isFromLink) {
    Saved.keepCandidate(id, code)
  }
  trials.value = [...trials.peek().filter((trial) => trial !== before), { candidate, passed: 0 }]
  proceed()
  return candidate
}

/** Forgets a candidate, and stops its tests. */
export const dismiss = (candidate: Candidate): void => {
  trials.value = trials.peek().filter((trial) => trial.candidate !== candidate)
  proceed()
}

/** Continues the tests that a closed page has left unfinished. */
export const resume = (): void => {
  for (const id of ids) {
    const code = Saved.candidateOf(id)
    if (code !== undefined) {
      submit({ id, code, program: Saved.programOf(code), isFromLink: false })
    }
  }
}

/** Tests the first candidate that waits. */
const proceed = (): void => {
  const next = trials.peek().find(({ ending }) => ending === undefined)?.candidate
  if (next !== running) {
    running = next
    runner.stop()
    if (next !== undefined) {
      const test = { scenario: { challenge: next.id, flags: {} }, program: next.program }
      runner.run({ ...test, search: "failure" }, (answer) => receive(next, answer))
    }
  }
}

const receive = (candidate: Candidate, answer: Answer): void => {
  const update = (news: Partial<Trial>): void => {
    const index = trials.peek().findIndex((trial) => trial.candidate === candidate)
    trials.value = trials.peek().with(index, { ...trials.peek()[index]!, ...news })
  }
  if (answer.kind === "testing") {
    update({ passed: answer.passed, scenario: answer.scenario })
  } else if (
    answer.kind === "passed" ||
    answer.kind === "judged" ||
    answer.kind === "failed" ||
    answer.kind === "refused"
  ) {
    if (!candidate.isFromLink) {
      Saved.settle(candidate.id, answer.kind === "passed", candidate.code)
    }
    update({ ending: answer })
    proceed()
  }
}
