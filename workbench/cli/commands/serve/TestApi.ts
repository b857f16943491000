/** The API by which pages start, follow and stop tests. */
import { ByteSize, Effect, Option, Schema } from "effect"
import { HttpIncomingMessage, HttpRouter, HttpServerRequest, HttpServerResponse } from "effect/http"
import * as OfficialLimits from "../../../plan/OfficialLimits.ts"
import { parseScenario } from "../../../plan/parseScenario.ts"
import { toArguments, toCommand } from "../../../plan/Scenario.ts"
import { requestOf, seedFlag } from "../../../plan/ScenarioPlan.ts"
import type { ProgramNodes } from "../../../plan/TestPlan.ts"
import { planOf } from "../../../plan/TestReport.ts"
import * as TestRequest from "../../../plan/TestRequest.ts"
import * as SweepRecord from "../../../stored-runs/SweepRecord.ts"
import * as ProgramFlags from "../../command-flags/ProgramFlags.ts"
import { maxBodySize } from "../../http/Listener.ts"
import * as IgnoredFlags from "../../output/IgnoredFlags.ts"
import { sinceThen } from "../../testing/replayRun.ts"
import { Refusal, Store } from "./Store.ts"
import { reportIn } from "./StoredRuns.ts"
import * as TestQueue from "./TestQueue.ts"

/**
 * `/api/tests`: POST adds a test, GET lists all tests, and DELETE `/api/tests/<id>` stops a test. Programs are started
 * only if the server `isLocal`, so that other machines cannot run them.
 */
export const layer = (isLocal: boolean) =>
  HttpRouter.use(
    Effect.fnUntraced(function* (router) {
      const queue = yield* TestQueue.make
      const { locate } = yield* Store

      const add = Effect.gen(function* () {
        const { arguments: words, programOf } = yield* HttpServerRequest.schemaBodyJson(NewTest)
        const { notes = [], program } =
          programOf === undefined ? {} : yield* repeated(yield* locate(programOf), programOf, isLocal)
        return HttpServerResponse.jsonUnsafe(yield* Effect.forEach(yield* ordersOf(words, program, notes), queue.add))
      }).pipe(
        Effect.provideService(HttpIncomingMessage.MaxBodySize, maxBodySize),
        Effect.catchTag("CannotRun", ({ text }) => Refusal.invalid(text)),
        Effect.catchTag("SchemaError", ({ message }) => Refusal.invalid(message)),
        Effect.catchTag("HttpServerError", ({ message, reason }) =>
          reason._tag === "RequestParseError" && reason.reason === "BodyTooLarge"
            ? new Refusal({ status: 413, text: `A request may have at most ${ByteSize.format(maxBodySize)}.` })
            : Refusal.invalid(message)
        )
      )

      const cancel = Effect.gen(function* () {
        const { id } = yield* HttpRouter.schemaPathParams(Schema.Struct({ id: Schema.NumberFromString }))
        yield* queue.cancel(id)
        return HttpServerResponse.empty()
      })

      yield* router.add("POST", "/api/tests", add)
      yield* router.add("DELETE", "/api/tests/:id", cancel)
      yield* router.add("GET", "/api/tests", Effect.map(queue.tests, HttpServerResponse.jsonUnsafe))
    })
  )

/** The arguments of `glomers test`. A request cannot name a program, but only the run or the sweep that tested one. */
const NewTest = Schema.Struct({ arguments: Schema.Array(Schema.String), programOf: Schema.optionalKey(Schema.String) })

/** The program that a run or a sweep has tested, unless its nodes were our own, and notes on its repeat. */
const repeated = Effect.fnUntraced(function* (folder: string, name: string, isLocal: boolean) {
  const sweep = Option.getOrUndefined(yield* SweepRecord.load(folder))
  const report = sweep ?? (yield* reportIn(folder))
  const plan = report && ("plan" in report ? report.plan : planOf(report))
  if (report === undefined || plan === undefined) {
    return yield* Refusal.notFound(`program of ${name}`)
  }
  if ("bin" in plan.nodes && !isLocal) {
    return yield* new Refusal({
      status: 403,
      text: "Programs can be started only if the server is not reachable from other machines."
    })
  }
  const { changes, nodes, remarks } = yield* sinceThen({ file: name, plan, report }, folder)
  const unnoticed =
    nodes.kind === "process" ? [`${nodes.bin} runs as processes, and a change of it is not noticed`] : []
  const notes = [...remarks, ...[...changes, ...unnoticed].map((change) => `${change}: the run may differ`)]
  return { notes, program: "bin" in nodes ? nodes : undefined }
})

/** The tests that the command line would run for these arguments, one for each challenge. */
const ordersOf = Effect.fnUntraced(function* (
  words: ReadonlyArray<string>,
  program: ProgramNodes | undefined,
  notes: ReadonlyArray<string>
) {
  const { challenge, flags } = yield* parseScenario(words)
  const request = yield* requestOf({ challenge, flags }, program)
  // Unlike a shared link, a test without a seed takes the default of `glomers test`.
  const plans = yield* TestRequest.plans("seed" in flags ? request : { ...request, seed: undefined })
  return plans.map((plan): TestQueue.Order => {
    const scenario = { challenge: plan.challenge ?? "", flags: { ...flags, ...seedFlag(plan) } }
    return {
      plan,
      shrink: request.shrink && plan.nodes.kind !== "process",
      command: toCommand([...toArguments(scenario), ...ProgramFlags.wordsOf(plan.nodes)]),
      remarks: [...notes, ...IgnoredFlags.inArguments(words, [plan]), ...OfficialLimits.remarks([plan], request)]
    }
  })
})
