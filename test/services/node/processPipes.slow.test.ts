import { assert, describe, it } from "@effect/vitest"
import { spawn } from "node:child_process"
import { once } from "node:events"
import { closeSync, mkdtempDisposableSync, openSync, readFileSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { createInterface } from "node:readline"
import { text } from "node:stream/consumers"
import { setTimeout as sleep } from "node:timers/promises"

/** Answers at once, or one turn later. A reply has the number of earlier replies, and a text of the requested length. */
const program = `
  import { Effect } from "effect"
  import { NodeRuntime } from "./src/index.ts"
  import { Echo } from "./src/protocol.ts"
  let count = 0
  NodeRuntime.runMain(Echo.toLayer({
    echo: ({ echo: { isLate, length, part = "€" } }) => {
      const reply = () => ({ echo: [count++, part.repeat(length)] })
      return isLate ? Effect.map(Effect.yieldNow, reply) : Effect.succeed(reply())
    }
  }))`

const start = ({ onTestFinished }, stdio = ["pipe", "pipe"]) => {
  const node = spawn(process.execPath, ["--input-type", "module", "--eval", program], { stdio: [...stdio, "inherit"] })
  onTestFinished(() => void node.kill("SIGKILL"))
  return node
}

const line = (body) => `${JSON.stringify({ src: "c1", dest: "n0", body })}\n`
const init = line({ type: "init", msg_id: 0, node_id: "n0", node_ids: ["n0"] })
const request = (echo, index = 0) => line({ type: "echo", msg_id: index + 1, echo })

/** Writes `init`, and waits for its reply. */
const initialise = async (node) => {
  node.stdin.write(init)
  await once(node.stdout, "data")
  node.stdout.pause()
}

const bodiesIn = (output) =>
  output
    .split("\n")
    .slice(0, -1)
    .map((each) => JSON.parse(each).body)

describe("the pipes of a process", () => {
  it("keep replies whole and in order, whatever their length, while stdout fills and drains", async (test) => {
    const node = start(test)
    await initialise(node)
    const lengths = [1, 500, 20_000, 3, 3, 66_000, 2, 9_000, 64_000]
    const echoes = Array.from({ length: 450 }, (_, i) => ({ length: lengths[i % 9], isLate: i % 7 === 0 }))
    const replies = []
    const lines = createInterface(node.stdout).on("line", (each) => replies.push(JSON.parse(each).body))
    for (const [index, echo] of echoes.entries()) {
      node.stdin.write(request(echo, index))
      node.stdout[index % 30 < 15 ? "pause" : "resume"]()
      // oxlint-disable-next-line no-await-in-loop
      await sleep(index % 3)
    }
    node.stdin.end()
    await once(lines, "close")
    assert.deepStrictEqual(
      replies.map(({ echo: [count] }) => count),
      [...echoes.keys()]
    )
    assert.isTrue(replies.every(({ echo, in_reply_to }) => echo[1] === "€".repeat(echoes[in_reply_to - 1].length)))
  })

  it("stop reading while stdout is not read, and answer every request afterwards", async (test) => {
    const node = start(test)
    await initialise(node)
    const chunk = request({ length: 100, part: "0123456789" }).repeat(100)
    let sent = 0
    let isRead = true
    while (isRead && sent < 30_000) {
      sent += 100
      const isWritten = new Promise((resolve) => node.stdin.write(chunk, () => resolve(true)))
      // oxlint-disable-next-line no-await-in-loop
      isRead = await Promise.race([isWritten, sleep(1_000, false)])
    }
    // About 1,000 replies fill the output. The other requests wait in the buffers of stdin.
    assert.isBelow(sent, 10_000)
    node.stdin.end()
    assert.lengthOf(bodiesIn(await text(node.stdout)), sent)
  })

  it("read a character that two chunks share", async (test) => {
    const node = start(test)
    await initialise(node)
    const bytes = Buffer.from(request({ length: 1, part: "😀" }))
    const middle = bytes.indexOf("😀") + 2
    node.stdin.write(bytes.subarray(0, middle))
    await sleep(100)
    node.stdin.end(bytes.subarray(middle))
    assert.deepStrictEqual(bodiesIn(await text(node.stdout))[0].echo, [0, "😀"])
  })

  it("may be files, with a byte order mark and without a last newline", async (test) => {
    using folder = mkdtempDisposableSync(join(tmpdir(), "glomers-"))
    const [input, output] = [join(folder.path, "input"), join(folder.path, "output")]
    writeFileSync(input, `\uFEFF${init}${request({ length: 2 }).repeat(3_000).trimEnd()}`)
    const files = [openSync(input, "r"), openSync(output, "w")]
    assert.deepStrictEqual(await once(start(test, files), "close"), [0, null])
    files.forEach(closeSync)
    assert.deepStrictEqual(
      bodiesIn(readFileSync(output, "utf8")).map(({ type }) => type),
      ["init_ok", ...Array(3_000).fill("echo_ok")]
    )
  })
})
