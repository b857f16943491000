// Starts the node, and talks to it without a cluster.
import assert from "node:assert/strict"
import { spawn } from "node:child_process"
import { test } from "node:test"

/** Sends requests to a new node n0 and returns its replies by msg_id. Its calls succeed, and every key holds 0. */
const talk = async (...bodies) => {
  const requests = [{ type: "init", node_id: "n0", node_ids: ["n0"] }, ...bodies]
  const node = spawn(process.execPath, ["node.mjs"], { stdio: ["pipe", "pipe", "inherit"] })
  // If the loop below throws, it closes stdout, and the node must end too.
  node.stdout.on("close", () => node.killed || node.kill())
  const send = (src, body) => node.stdin.write(`${JSON.stringify({ src, dest: "n0", body })}\n`)
  const replies = []
  let unfinished = ""
  send("c1", { ...requests[0], msg_id: 0 })
  for await (const chunk of node.stdout.setEncoding("utf8")) {
    const lines = (unfinished + chunk).split("\n")
    unfinished = lines.pop()
    for (const { body, dest } of lines.map((line) => JSON.parse(line))) {
      if ("in_reply_to" in body) {
        if (replies.push(body) === requests.length) {
          node.kill()
          return replies
        }
        send("c1", { ...requests[replies.length], msg_id: replies.length })
      } else if ("msg_id" in body) {
        send(dest, { type: `${body.type}_ok`, in_reply_to: body.msg_id, value: 0 })
      }
    }
  }
  throw new Error("The node has ended")
}

test("echoes", async () => {
  assert.equal((await talk({ type: "echo", echo: "hello" }))[1].echo, "hello")
})
