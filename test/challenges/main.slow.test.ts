import { spawnSync } from "node:child_process"
import { assert, describe, it } from "@effect/vitest"

const run = (input: string, ...args: ReadonlyArray<string>) =>
  spawnSync(process.execPath, ["src/challenges/main.ts", ...args], { input, encoding: "utf8" })

describe("src/challenges/main.ts", () => {
  it("runs a solution on stdin and stdout", () => {
    const init = { type: "init", msg_id: 1, node_id: "n1", node_ids: ["n1"] }
    const { status, stdout } = run(`${JSON.stringify({ src: "c1", dest: "n1", body: init })}\n`, "3c", "simple")
    assert.strictEqual(status, 0)
    assert.deepInclude(JSON.parse(stdout).body, { type: "init_ok", in_reply_to: 1 })
  })

  it("lists the strategies of a challenge if the given strategy does not exist", () => {
    const { status, stderr } = run("", "2", "best")
    assert.strictEqual(status, 2)
    assert.include(stderr, "the strategy is one of: counter, simple")
  })
})
