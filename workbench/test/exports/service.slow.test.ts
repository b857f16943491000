/** Follows the manual from the first call of the lock service to its first upgrade, with the packed package. */
import { spawn } from "node:child_process"
import { cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs"
import { dirname } from "node:path"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Schedule } from "effect"
import * as NatsServer from "../../testbed/NatsServer.ts"
import * as Ports from "../../testbed/Ports.ts"
import * as Markdown from "../support/docs/Markdown.ts"
import * as Packed from "../support/exports/Packed.ts"
import { copyExamples, install, newProject, versioned } from "../support/exports/Projects.ts"
import { ending, run } from "../support/Sources.ts"

const linesOf = (page: string, pattern: RegExp) =>
  Markdown.commands(readFileSync(`docs/${page}`, "utf8"))
    .map(({ line }) => line)
    .filter((line) => pattern.test(line))

/** Takes a new lock with each call until its stdin ends, and prints each token, or "unknown". */
const writer = `
import * as NodeHttpClient from "@effect/platform-node/NodeHttpClient"
import { Effect, ManagedRuntime } from "effect"
import { RpcClient } from "glomers/client"
import { Locks } from "./raftLock.ts"
const runtime = ManagedRuntime.make(NodeHttpClient.layerUndici)
const locks = await runtime.runPromise(RpcClient.make(Locks, process.argv.slice(2)))
let isOver = false
process.stdin.on("end", () => (isOver = true)).resume()
for (let n = 0; !isOver; n++) {
  const call = locks.acquire({ lock: "w" + n, owner: "writer", lease_ms: 3_600_000 })
  const outcome = Effect.match(call, { onSuccess: ({ token }) => token, onFailure: (error) => error.definite ? "refused" : "unknown" })
  console.log(await Effect.runPromise(Effect.delay(outcome, 10)))
}
await runtime.dispose()`

const wrongField = `
import { Effect } from "effect"
import { RpcClient } from "glomers/client"
import { Locks } from "./raftLock.ts"
export const call = Effect.flatMap(RpcClient.make(Locks, []), (locks) => locks.holder({ name: "a" }))`

const until = (isTrue: () => boolean) =>
  Effect.repeat(Effect.sync(isTrue), { until: Boolean, schedule: Schedule.spaced(50) })

describe.skipIf(!NatsServer.isInstalled)("the lock service of the manual", () => {
  it.live("loses and repeats no write while its leader is killed and its nodes are upgraded", () =>
    Effect.gen(function* () {
      const cwd = yield* newProject
      const peers = versioned("effect", "@effect/platform-node", "typescript", "@types/node")
      yield* run(cwd, "npm", ...install, yield* Packed.tarball, ...peers)
      yield* copyExamples(cwd, ["raftLock.ts", "raftLockMain.ts", "raftLockClient.ts"])
      yield* run(cwd, "chmod", "+x", "raftLockMain.ts")
      const tsc = "--strict --noEmit --module nodenext --allowImportingTsExtensions --skipLibCheck --types node".split(
        " "
      )
      yield* run(cwd, "node_modules/.bin/tsc", ...tsc, "raftLockClient.ts")
      writeFileSync(`${cwd}/wrong.ts`, wrongField)
      const refusal = yield* ending({}, cwd, "node_modules/.bin/tsc", ...tsc, "wrong.ts")
      assert.include(JSON.stringify(refusal), "'name' does not exist")

      // The commands run as they are written, except that they get free ports.
      const [nats, ...ports] = yield* Ports.reserve(4)
      const PATH = `${dirname(process.execPath)}:${NatsServer.env.PATH}`
      const env = { ...process.env, PATH, NATS_URL: `nats://127.0.0.1:${nats}`, NO_COLOR: "1", FORCE_COLOR: undefined }
      const shell = Effect.fnUntraced(function* (written: string) {
        const line = written.replace(/ &$/, "").replaceAll(/\b808(\d)\b/g, (_, at) => String(ports[at]))
        const child = spawn("sh", ["-c", line], { cwd, env, detached: true })
        const self = { child, stdout: "", stderr: "", isOver: false }
        child.stdout.on("data", (text) => (self.stdout += text))
        child.stderr.on("data", (text) => (self.stderr += text))
        child.on("close", () => (self.isOver = true))
        const stop = Effect.ignore(Effect.try(() => process.kill(-child.pid!, "SIGTERM")))
        yield* Effect.addFinalizer(() =>
          Effect.andThen(
            stop,
            until(() => self.isOver)
          )
        )
        return self
      })
      const printed = (line: string) =>
        Effect.flatMap(shell(line), (self) =>
          Effect.map(
            until(() => self.isOver),
            () => self.stdout.trim()
          )
        )
      const bridge = Effect.fnUntraced(function* (line: string) {
        const self = yield* shell(line)
        yield* until(() => self.isOver || self.stderr.includes("is up"))
        assert.isFalse(self.isOver, self.stderr)
        return self
      })

      yield* shell(linesOf("raft.md", /^nats-server/)[0]!.replace(" &", ` -p ${nats}`))
      const starts = linesOf("raft.md", /glomers bridge/)
      const nodes = yield* Effect.forEach(starts, bridge, { concurrency: 3 })
      const calls = linesOf("raft.md", /^(curl|node) /)
      assert.deepStrictEqual(yield* Effect.forEach(calls, printed), ['{"token":1}', '{"owner":"ann"}', "{ token: 2 }"])

      writeFileSync(`${cwd}/writer.ts`, writer)
      const client = yield* shell(calls[2]!.replace("raftLockClient.ts", "writer.ts"))
      const outcomes = () => client.stdout.trim().split("\n")
      const tokens = () =>
        outcomes()
          .filter((text) => /^\d+$/.test(text))
          .map(Number)
      const moreWrites = Effect.suspend(() => {
        const before = tokens().length
        return until(() => tokens().length > before + 20)
      })

      yield* moreWrites
      const terms = nodes.map(({ stderr }) =>
        Math.max(0, ...[...stderr.matchAll(/leads in term (\d+)/g)].map(([, term]) => +term!))
      )
      const leader = terms.indexOf(Math.max(...terms))
      process.kill(Number(/starts as process (\d+)/.exec(nodes[leader]!.stderr)![1]), "SIGKILL")
      yield* Effect.andThen(
        until(() => nodes[leader]!.isOver),
        moreWrites
      )
      nodes[leader] = yield* bridge(starts[leader]!)

      mkdirSync(`${cwd}/new`)
      cpSync(`${cwd}/raftLockMain.ts`, `${cwd}/new/raftLockMain.ts`)
      const upgraded = readFileSync(`${cwd}/raftLock.ts`, "utf8").replace(
        "until: Schema.Finite",
        "$&, note: Schema.optionalKey(Schema.String)"
      )
      writeFileSync(`${cwd}/new/raftLock.ts`, upgraded)
      const [upgrade, check] = linesOf("schema-changes.md", /bridge|curl/)
      for (const [at, old] of nodes.entries()) {
        const ofNode = (line: string) => line.replace("n0", `n${at}`).replace("8080", `808${at}`)
        yield* bridge(ofNode(upgrade!))
        yield* Effect.repeat(printed(ofNode(check!)), { until: (text) => text === '{"owner":"ann"}' })
        yield* Effect.andThen(
          until(() => old.isOver),
          moreWrites
        )
      }
      client.child.stdin.end()
      yield* until(() => client.isOver)

      // Each applied command uses up one token, so a command that is applied twice leaves a token without a lock.
      const holders = yield* Effect.forEach(outcomes(), (_, n) =>
        Effect.promise(() =>
          fetch(`http://127.0.0.1:${ports[0]}/holder`, { method: "POST", body: `{"lock":"w${n}"}` }).then((response) =>
            response.text()
          )
        )
      )
      const held = holders.map((text) => text === '{"owner":"writer"}')
      outcomes().forEach(
        (outcome, n) => outcome === "unknown" || assert.strictEqual(held[n], outcome !== "refused", `w${n}`)
      )
      assert.strictEqual(new Set(tokens()).size, tokens().length)
      assert.strictEqual(yield* printed(calls[2]!), `{ token: ${3 + held.filter(Boolean).length} }`)
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer))
  )
})
