/**
 * The common part of the nodes in this folder: a node that echoes correctly until its third message. Each is a program
 * to try by hand: `glomers test 1 --bin workbench/test/nodes/wrong/process/exits-later.mjs --time-limit 1`.
 */
import { createInterface } from "node:readline"

/** Answers requests; from the third on, `misbehave` is given the reply and the request instead, if it is there. */
export const echo = (misbehave = print) => {
  let received = 0
  createInterface({ input: process.stdin }).on("line", (line) => {
    received++
    const { src, dest, body } = JSON.parse(line)
    const reply = {
      src: dest,
      dest: src,
      body: { type: `${body.type}_ok`, in_reply_to: body.msg_id, echo: body.echo }
    }
    const answer = received < 3 ? print : misbehave
    answer(reply, body)
  })
}

export const print = (message) => console.log(JSON.stringify(message))
