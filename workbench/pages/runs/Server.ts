/**
 * Client of the server's API: fetches runs, and starts and stops tests. It uses the browser's own promises, because
 * this page is small and loads no Effect.
 */
import { signal } from "@preact/signals"
import type { Choices, Details, LiveTest, Runs, Sweep, SweepDetails } from "./Api.ts"

/** The body of a response; fails with the server's message if it refused the request. */
const answered = async <A>(response: Response): Promise<A> => {
  const body = await response.json().catch(() => ({}))
  if (!response.ok) {
    throw new Error(body.error ?? `The server answered ${response.status}.`)
  }
  return body as A
}

const get = <A>(path: string): Promise<A> => fetch(path).then((response) => answered<A>(response))

/** All stored runs, newest first. */
export const runs = (): Promise<Runs> => get("/api/runs")

export const run = (path: string): Promise<Details> => get(`/api/run?${new URLSearchParams({ path })}`)

/** All sweeps of the store, newest first. */
export const sweeps = (): Promise<ReadonlyArray<Sweep>> => get("/api/sweeps")

export const sweep = (path: string): Promise<SweepDetails> => get(`/api/sweep?${new URLSearchParams({ path })}`)

/** The challenges and faults that a test can have. */
export const choices = (): Promise<Choices> => get("/api/choices")

/** Starts `glomers test` with these arguments. `programOf` is the stored run whose program is tested, if any. */
export const start = (words: ReadonlyArray<string>, programOf: string | null): Promise<ReadonlyArray<LiveTest>> =>
  fetch("/api/tests", {
    method: "POST",
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify({ arguments: words, ...(programOf !== null && { programOf }) })
  }).then((response) => answered(response))

/** Stops a test, or removes one that has ended from the list. */
export const stop = (id: number): Promise<unknown> => fetch(`/api/tests/${id}`, { method: "DELETE" })

/** The tests that were started from a page, kept up to date after {@link listen} was called. */
export const liveTests = signal<ReadonlyArray<LiveTest>>([])

/** Whether the server is gone. The browser keeps trying to reach it. */
export const isAlone = signal(false)

export const listen = (): void => {
  const events = new EventSource("/api/tests")
  events.addEventListener("tests", ({ data }) => {
    isAlone.value = false
    liveTests.value = JSON.parse(data)
  })
  events.addEventListener("error", () => {
    isAlone.value = true
  })
}

/** The URL of a run's files, or of a zip of them. */
export const fileUrl = (kind: "files" | "zip", ...path: ReadonlyArray<string>): string =>
  [`/${kind}`, ...path.flatMap((part) => part.split("/")).map(encodeURIComponent)].join("/")
