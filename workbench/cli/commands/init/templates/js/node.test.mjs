// Starts the node as `glomers test` does, and talks to it.
import assert from "node:assert/strict"
import { spawnSync } from "node:child_process"
import { test } from "node:test"

/** Sends requests to a new node n1 and returns its replies by msg_id. */
const talk = (...bodies) => {
  const init = { type: "init", node_id: "n1", node_ids: ["n1", "n2"] }
  const requests = [init, ...bodies].map((body, msg_id) =>
    JSON.stringify({ src: "c1", dest: "n1", body: { ...body, msg_id } })
  )
  const { stdout } = spawnSync(process.execPath, ["node.mjs"], { input: requests.join("\n"), encoding: "utf8" })
  const replies = stdout
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line).body)
  return Object.fromEntries(replies.map((reply) => [reply.in_reply_to, reply]))
}

test("echoes", () => {
  assert.equal(talk({ type: "echo", echo: "hello" })[1].echo, "hello")
})
