/** A sweep over two workers, one of which is killed in the midst of it, and the same on the cores of this machine. */
import { Effect } from "effect"
import * as NatsServer from "../../../../../testbed/NatsServer.ts"
import { parsed, temporaryDirectory } from "../../Printed.ts"
import { run, start } from "../../Process.ts"

/** A test that takes a few milliseconds and often fails. */
export const flood = "3b --strategy flood --nemesis partition --node-count 2 --time-limit 1 --search random".split(" ")

/** A record without the fields that differ from run to run. */
export const counted = (stdout: string) =>
  parsed(stdout).map(({ arguments: args, done, tally }) => ({ args, done, tally }))

/** Returns the exit codes and the records of both sweeps, for a range of seeds. */
export const bothWays = Effect.fnUntraced(function* (seeds: string) {
  const { url } = yield* NatsServer.NatsServer
  const out = yield* temporaryDirectory
  const sweep = ["sweep", ...flood, "--seeds", seeds, "--no-shrink", "--json", "--out"]
  const here = yield* run([...sweep, `${out}/here`])

  const there = yield* start([...sweep, `${out}/there`, "--transport", url])
  const worker = start(["worker", "--transport", url, "--cores", "1"], { env: { GLOMERS_LOG: "debug" } })
  const [victim] = yield* Effect.all([worker, worker])
  // The worker has begun the next range by then.
  yield* victim.errorOutput(/(?:"Ran [^]*){3}(.)/)
  yield* victim.signal("SIGKILL")
  const stdout = yield* there.output
  return { here, there: { stdout, ...(yield* there.ending) } }
}, Effect.scoped)
