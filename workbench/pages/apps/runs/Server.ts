/** Client of the server's API. It uses the browser's promises, because this page is small and does not load Effect. */
import type { Choices, Details, LiveTest, Runs, Sweep, SweepDetails } from "../../data/ServerApi.ts"

/** The body of the response. Fails with the server's message if it refuses the request. */
const request = async <A>(url: string, init?: RequestInit): Promise<A> => {
  const response = await fetch(url, init).catch(() => {
    throw new Error("The server does not answer. Start glomers serve again to go on from here.")
  })
  const body = await response.json().catch(() => ({}))
  if (!response.ok) {
    throw new Error(body.error ?? `The server answered ${response.status}.`)
  }
  return body as A
}

export const withQuery = (path: string, query: Record<string, string>) => `${path}?${new URLSearchParams(query)}`

export const runs = (): Promise<Runs> => request("/api/runs")
export const run = (path: string): Promise<Details> => request(withQuery("/api/run", { path }))
export const sweeps = (): Promise<ReadonlyArray<Sweep>> => request("/api/sweeps")
export const sweep = (path: string): Promise<SweepDetails> => request(withQuery("/api/sweep", { path }))
export const tests = (): Promise<ReadonlyArray<LiveTest>> => request("/api/tests")
export const choices = (): Promise<Choices> => request("/api/choices")

/** Starts `glomers test` with these arguments. `programOf` is the run or the sweep whose program is tested. */
export const start = (words: ReadonlyArray<string>, programOf: string | null): Promise<unknown> =>
  request("/api/tests", {
    method: "POST",
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify({ arguments: words, ...(programOf !== null && { programOf }) })
  })

/** Stops a test, or removes a finished test from the list. */
export const stop = (id: number): Promise<unknown> => request(`/api/tests/${id}`, { method: "DELETE" })

/** The URL of a run's files, or of their zip archive. */
export const fileUrl = (kind: "files" | "zip", ...path: ReadonlyArray<string>): string =>
  [`/${kind}`, ...path.flatMap((part) => part.split("/")).map(encodeURIComponent)].join("/")
