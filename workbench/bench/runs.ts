/**
 * `npm run bench -- runs`: runs each challenge with its official flags, and draws the reports for docs/runs: verdict,
 * figures, and latencies, throughput and each client's operations over time. Needs Chromium.
 */
import { Console, Effect, FileSystem } from "effect"
import { Command } from "effect/cli"
import { ChildProcess } from "effect/process"
import { fileURLToPath } from "node:url"
import { officialChallenges } from "../plan/Challenges.ts"
import { open } from "../test/pages/Browser.ts"

/** Parts of a report that are for use, not for show. */
const tools = "header, footer, button:not(.strip *), section:has(.command), .fold.messages, .fold:not([open])"

export const runs = Command.make("runs", {}, () =>
  Effect.forEach(officialChallenges, ({ id }) => draw(id), { discard: true })
).pipe(Command.withDescription("Draw an official run of each challenge for the docs"))

/** Each challenge has a scope of its own, so only one browser is open at a time. */
const draw = Effect.fn("bench.runs.draw")(function* (id: string) {
  const fileSystem = yield* FileSystem.FileSystem
  const folder = fileURLToPath(new URL("../../docs/runs", import.meta.url))
  yield* fileSystem.makeDirectory(folder, { recursive: true })
  const out = yield* fileSystem.makeTempDirectoryScoped()
  const test = yield* ChildProcess.make("node", ["dist/glomers.mjs", "test", id, "--out", out], { stdout: "ignore" })
  yield* test.exitCode
  const { page } = yield* open(`file://${out}/latest/report.html`)
  yield* Effect.promise(() => page.getByText("Operations of each client").waitFor())
  yield* Effect.promise(() => page.addStyleTag({ content: `${tools} { display: none !important }` }))
  yield* Effect.promise(() => page.screenshot({ path: `${folder}/${id}.png`, fullPage: true }))
  yield* Console.log(`docs/runs/${id}.png`)
}, Effect.scoped)
