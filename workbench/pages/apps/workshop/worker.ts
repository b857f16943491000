/** The worker of the workshop: it tests one scenario for each message. `Answer` has its requests and answers. */
import { Cause, Effect } from "effect"
import { type Answer, type Judged, officialTests, type Request, type Test } from "./Answer.ts"
import { notStarted, type Progress } from "../../../run/TestProgram.ts"
import * as Stacks from "../../../world/guests/Stacks.ts"
import * as NodeRun from "./NodeRun.ts"

const send = (answer: Answer) => globalThis.postMessage(answer)

/** The interval of heartbeats, in milliseconds. A program in an endless loop blocks them. */
const beat = 200

const answer = (request: Request) => {
  if ("stored" in request) {
    return Effect.map(NodeRun.ofStored(request.stored), (scenario): Answer => ({ kind: "opened", scenario }))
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
    NodeRun.confirm(scenario.challenge, program, (tests) => send({ kind: "passed", tests, isOver: false })).pipe(
      Effect.map((run) => (run === undefined ? passed : judged(run)))
    ),
  moment: (test: Test) =>
    NodeRun.pinpoint(test, (point) => send({ kind: "moment", point, isOver: false })).pipe(
      Effect.map((found): Answer => ({ kind: "moment", ...found, isOver: true }))
    ),
  smallest: (test: Test) => Effect.map(NodeRun.smallest(test), (run): Answer => ({ kind: "watched", run }))
}

const passed: Answer = { kind: "passed", tests: officialTests, isOver: true }

globalThis.addEventListener("message", ({ data }: MessageEvent<Request>) => {
  const answered = answer(data).pipe(
    Effect.catchTag("NodeFailed", ({ exchange, line, log, node, text }) =>
      Effect.succeed({
        ...failed(text, log),
        node,
        ...(exchange && { exchange }),
        // Safari gives every error a `line` of its own, which is a number.
        ...(typeof line === "string" && line !== "" && { line })
      })
    ),
    Effect.catch(({ text }) => Effect.succeed(failed(text))),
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
    const trace = Stacks.textOf(event.reason, (reason) => (reason instanceof Error ? Stacks.traceOf(reason) : ""))
    const problem = `${Stacks.textOf(event.reason)}. Nothing catches this error. Is “await” missing?`
    resume(Effect.succeed(failed(problem, trace === "" ? [] : trace.split("\n"))))
  }
  globalThis.addEventListener("unhandledrejection", onRejection, { signal, once: true })
})
