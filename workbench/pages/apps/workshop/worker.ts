/** The worker of the workshop: it tests one scenario for each message. `Answer` has its requests and answers. */
import { Cause, Effect } from "effect"
import { type Answer, type Judged, type Request, type Test } from "./Answer.ts"
import { notStarted, type Progress } from "../../../run/TestProgram.ts"
import { parseScenario } from "../../../plan/parseScenario.ts"
import * as BrowserConsole from "../../../world/guests/BrowserConsole.ts"
import * as BrowserScript from "../../../world/guests/BrowserScript.ts"
import * as Stacks from "../../../world/guests/Stacks.ts"
import * as NodeRun from "./NodeRun.ts"
import { refusedLine, soFar } from "./Stopped.ts"

const send = (answer: Answer) => globalThis.postMessage(answer)

/** The interval of heartbeats, in milliseconds. A program in an endless loop blocks them. */
const beat = 200

const answer = (request: Request) => {
  if (!("scenario" in request)) {
    const read = "stored" in request ? NodeRun.ofStored(request.stored) : parseScenario(request.words)
    return Effect.map(read, (scenario): Answer => ({ kind: "opened", scenario }))
  }
  let progress: Progress = notStarted
  const sign = () => send({ kind: "progress", progress })
  const heart = setInterval(sign, beat)
  sign()
  const onProgress = (now: Progress | "judging") => {
    if (now === "judging") {
      clearInterval(heart)
      send({ kind: "judging" })
    } else {
      progress = now
    }
  }
  return Effect.ensuring(
    request.search === undefined
      ? Effect.map(NodeRun.run(request.scenario, request.program, onProgress), judged)
      : searches[request.search](request),
    Effect.sync(() => clearInterval(heart))
  )
}

const judged = (run: Judged): Answer => ({ kind: "judged", run })

const searches = {
  failure: ({ program, scenario }: Test) =>
    NodeRun.confirm(scenario.challenge, program, (passed, scenario) =>
      send({ kind: "testing", passed, scenario })
    ).pipe(Effect.map((run): Answer => (run === undefined ? { kind: "passed" } : judged(run)))),
  loop: (test: Test) =>
    NodeRun.findLoop(test, (failure) => send({ kind: "looping", failure })).pipe(
      Effect.ignore,
      Effect.as<Answer>({ kind: "passed" })
    ),
  moment: (test: Test) =>
    NodeRun.pinpoint(test, (point) => send({ kind: "moment", point, isOver: false })).pipe(
      Effect.map((found): Answer => ({ kind: "moment", ...found, isOver: true }))
    ),
  smallest: (test: Test) => Effect.map(NodeRun.smallest(test), (run): Answer => ({ kind: "watched", run }))
}

globalThis.addEventListener("message", ({ data }: MessageEvent<Request>) => {
  const answered = answer(data).pipe(
    Effect.catch((error) => {
      if (error._tag === "CannotRun") {
        return Effect.succeed<Answer>({ kind: "refused", problem: error.text })
      }
      const { at, caught, exchange, log, logged, node, text } = error
      const facts = {
        at,
        caught,
        ...(logged && { logged }),
        ...(node && { node }),
        ...(exchange && { exchange }),
        ...refusedLine(error)
      }
      return Effect.succeed<Answer>({ ...failed(text, log), ...facts })
    }),
    Effect.catchCause((cause) => Effect.succeed(failed(Cause.pretty(cause).split("\n")[0]!))),
    Effect.raceFirst(rejection)
  )
  void Effect.runPromise(answered).then(send)
})

const failed = (problem: string, log: ReadonlyArray<string> = []) => ({ kind: "failed" as const, problem, log })

/**
 * The first rejected promise that the program does not handle. It would end a process of Node, so it ends the run. A
 * browser does not report which node rejected it.
 */
const rejection = Effect.callback<Answer>((resume, signal) => {
  const onRejection = (event: PromiseRejectionEvent) => {
    event.preventDefault()
    if (BrowserScript.takesRejection(event.reason)) {
      return
    }
    const log = Stacks.textOf(event.reason, BrowserConsole.describe).split("\n")
    const { caught, logged = [] } = soFar()
    const failure = failed(`${log[0]}. Nothing catches this error. Is “await” missing?`, log)
    resume(Effect.succeed({ ...failure, caught, logged: [...logged, ...log] }))
  }
  globalThis.addEventListener("unhandledrejection", onRejection, { signal })
})
