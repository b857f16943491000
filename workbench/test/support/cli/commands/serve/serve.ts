/** A running `glomers serve`, to which a test sends the requests of its pages. */
import { Effect } from "effect"
import { FetchHttpClient, HttpBody, HttpClient } from "effect/http"
import { setTimeout } from "node:timers/promises"
import type { LiveTest, Runs } from "../../../../../pages/data/ServerApi.ts"
import { start } from "../../Process.ts"

/** Serves a store until the scope ends. */
export const serve = Effect.fnUntraced(function* (store: string, env: Record<string, string> = {}, cwd?: string) {
  const server = yield* start(["serve", store, "--port", "0"], { env, ...(cwd && { cwd }) })
  const [url = ""] = (yield* server.line).split(" ")
  const client = HttpClient.filterStatusOk(yield* Effect.provide(HttpClient.HttpClient, FetchHttpClient.layer))
  /** Waits for the end of a test. */
  const endOf = ({ id }: LiveTest) =>
    client.get(`${url}/api/tests`).pipe(
      Effect.flatMap(({ json }) => json),
      Effect.map((tests) => (tests as unknown as ReadonlyArray<LiveTest>).find((test) => test.id === id)!),
      // A test clock would never end this pause.
      Effect.tap(Effect.promise(() => setTimeout(50))),
      Effect.repeat({ while: ({ state }) => state === "waiting" || state === "running" })
    )
  return {
    url,
    /** The path of the first stored run. */
    firstRun: client.get(`${url}/api/runs`).pipe(
      Effect.flatMap(({ json }) => json),
      Effect.map((listed) => (listed as unknown as Runs).runs[0]!.path)
    ),
    /** Starts a test, as the form does. */
    add: (test: { readonly arguments: ReadonlyArray<string>; readonly programOf?: string }) =>
      client.post(`${url}/api/tests`, { body: HttpBody.jsonUnsafe(test) }).pipe(
        Effect.flatMap(({ json }) => json),
        Effect.map((added) => (added as unknown as ReadonlyArray<LiveTest>)[0]!)
      ),
    endOf,
    /** Waits for the end of a test, and returns its verdict, or why it has none. */
    verdictOf: (test: LiveTest) => Effect.map(endOf(test), ({ problem, run }) => problem ?? run?.verdict)
  }
})
