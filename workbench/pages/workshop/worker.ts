/** The worker of the workshop: it tests one scenario for each message. See `Answer` for what it takes and returns. */
import { Cause, Effect, Option } from "effect"
import type { Answer, Judged, Request, Test } from "./Answer.ts"
import { notStarted, type Progress } from "../../engine/run/TestProgram.ts"
import * as NodeRun from "./NodeRun.ts"

const send = (answer: Answer) => globalThis.postMessage(answer)

/** How often the worker gives a sign of life, in milliseconds. A program that never ends prevents it. */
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
      Effect.map((point): Answer => ({ kind: "moment", point, isOver: true }))
    ),
  smallest: (test: Test) => Effect.map(NodeRun.smallest(test), (run): Answer => ({ kind: "smallest", run }))
}

const passed: Answer = { kind: "passed", tests: NodeRun.officialTests, isOver: true }

globalThis.addEventListener("message", ({ data }: MessageEvent<Request>) => {
  const answered = answer(data).pipe(Effect.catchCause(failed), Effect.raceFirst(rejection))
  void Effect.runPromise(answered).then(send)
})

/**
 * The first rejected promise that the program does not handle. It would end a process of Node, so it ends the run. A
 * browser does not tell which node it belongs to.
 */
const rejection: Effect.Effect<Answer> = Effect.callback((resume) => {
  const onRejection = (event: PromiseRejectionEvent) => {
    event.preventDefault()
    const { stack } = event.reason instanceof Error ? event.reason : {}
    resume(
      Effect.succeed({
        kind: "failed",
        problem: `${String(event.reason)}. Nothing catches this error. Is “await” missing?`,
        log: stack?.split("\n") ?? []
      })
    )
  }
  globalThis.addEventListener("unhandledrejection", onRejection)
  return Effect.sync(() => globalThis.removeEventListener("unhandledrejection", onRejection))
})

const failed = (cause: Cause.Cause<Effect.Error<ReturnType<typeof NodeRun.run>>>): Effect.Effect<Answer> =>
  Effect.succeed(
    Option.match(Cause.findErrorOption(cause), {
      onNone: () => ({ kind: "failed", problem: Cause.pretty(cause).split("\n")[0]!, log: [] }),
      onSome: (error) =>
        error._tag === "NodeFailed"
          ? { kind: "failed", problem: error.text, node: error.node, log: error.log }
          : { kind: "failed", problem: error.text, log: [] }
    })
  )
