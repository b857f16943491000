/** A running `glomers serve`, to which a test sends the requests of its pages. */
import { Effect, Option, Stream } from "effect"
import { FetchHttpClient, HttpBody, HttpClient } from "effect/http"
import type { LiveTest, Runs } from "../../../../../pages/data/ServerApi.ts"
import { start } from "../../Process.ts"

/** Serves a store until the scope ends. */
export const serve = Effect.fnUntraced(function* (store: string) {
  const server = yield* start(["serve", store, "--port", "0"])
  const [url] = (yield* server.line).split(" ")
  const client = HttpClient.filterStatusOk(yield* Effect.provide(HttpClient.HttpClient, FetchHttpClient.layer))
  return {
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
    /** Waits for the end of a test, and returns its verdict, or why it has none. */
    verdictOf: ({ id }: LiveTest) =>
      Stream.unwrap(Effect.map(client.get(`${url}/api/tests`), ({ stream }) => stream)).pipe(
        Stream.decodeText(),
        Stream.splitLines,
        Stream.filter((line) => line.startsWith("data:")),
        Stream.flatMap((line) => Stream.fromIterable<LiveTest>(JSON.parse(line.slice("data:".length)))),
        Stream.filter((test) => test.id === id && (test.state === "ended" || test.state === "failed")),
        Stream.runHead,
        Effect.map((ended) => Option.getOrThrow(ended)),
        Effect.map(({ problem, run }) => run?.verdict ?? problem)
      )
  }
})
