import { assert, it } from "@effect/vitest"
import { spawn } from "node:child_process"
import { once } from "node:events"
import { createInterface } from "node:readline"
import { text } from "node:stream/consumers"
import { replyTo } from "../../support/services/holding.ts"

const programOf = (kind) => `
  import { NodeRuntime } from "./src/index.ts"
  import { holding } from "./test/support/services/holding.ts"
  NodeRuntime.runMain(holding(${JSON.stringify(kind)}, (note) => console.error(note)))`

it.for([
  { signal: "SIGTERM", holder: "layer", release: "an update" },
  { signal: "SIGINT", holder: "timer", release: "a call to a peer" },
  { signal: "SIGTERM", holder: "handler", release: "an endless retry" }
])(
  "after $signal, the $holder of a process releases its resource by $release, and no new work starts",
  async ({ signal, ...kind }, { onTestFinished }) => {
    const node = spawn(process.execPath, ["--input-type", "module", "--eval", programOf(kind)])
    onTestFinished(() => void node.kill("SIGKILL"))
    const send = (src, body) => node.stdin.write(`${JSON.stringify({ src, dest: "n0", body })}\n`)
    // The node may exit before the reply to a retransmission is written.
    node.stdin.on("error", () => {})
    const notes = []
    createInterface(node.stderr).on("line", (line) => {
      if (!line.startsWith("timestamp=")) {
        notes.push(line)
      }
      if (line === "held") {
        node.kill(signal)
      }
    })
    createInterface(node.stdout).on("line", (line) => {
      const { body, dest } = JSON.parse(line)
      if (dest !== "c1") {
        send("c1", { type: "echo", msg_id: 3, echo: "new work" })
        send(dest, { ...replyTo(body), in_reply_to: body.msg_id })
      }
    })
    send("c1", { type: "init", msg_id: 1, node_id: "n0", node_ids: ["n0", "n1"] })
    send("c1", { type: "echo", msg_id: 2, echo: "hold" })
    assert.deepStrictEqual(await once(node, "close"), [0, null])
    assert.deepStrictEqual(notes, ["held", "released", "closed"])
  }
)

const init = '{"src":"c1","dest":"n0","body":{"type":"init","msg_id":1,"node_id":"n0","node_ids":["n0"]}}\n'

it.for([
  { failure: "Effect.die(new Error('no port'))", logs: 1 },
  { failure: "Effect.fail(new Error('no port'))", logs: 1 },
  { failure: "Effect.fail(Object.assign(new Error('no port'), { [Runtime.errorReported]: false }))", logs: 0 }
])(
  "a process whose layer is $failure logs $logs entries about it, all before it refuses init",
  async ({ failure, logs }) => {
    const program = `
    import { Effect, Layer, Runtime } from "effect"
    import { NodeRuntime } from "./src/index.ts"
    NodeRuntime.runMain(Layer.effectDiscard(${failure}))`
    // One pipe for stdout and stderr keeps the order of their lines.
    const script = 'set -o pipefail; "$0" --input-type module --eval "$1" 2>&1 | cat'
    const node = spawn("bash", ["-c", script, process.execPath, program])
    node.stdin.write(init)
    const [lines, end] = await Promise.all([Array.fromAsync(createInterface(node.stdout)), once(node, "close")])
    assert.deepStrictEqual(
      lines.filter((line) => line.includes("no port")).map((line) => (line.startsWith("{") ? "reply" : "log")),
      [...Array(logs).fill("log"), "reply"]
    )
    assert.deepStrictEqual(end, [1, null])
  }
)

it("a process logs a failed start on stderr, also if it has used Effect's console before", async () => {
  const program = `
    import { Console, Effect, Layer } from "effect"
    import { NodeRuntime } from "./src/index.ts"
    Effect.runSync(Console.error("booting"))
    NodeRuntime.runMain(Layer.effectDiscard(Effect.fail(new Error("no port"))))`
  const node = spawn(process.execPath, ["--input-type", "module", "--eval", program])
  node.stdin.write(init)
  const [stdout, stderr] = await Promise.all([text(node.stdout), text(node.stderr)])
  assert.strictEqual(JSON.parse(stdout).body.text, "Error: no port")
  assert.match(stderr, /ERROR .*Error: no port/)
})
