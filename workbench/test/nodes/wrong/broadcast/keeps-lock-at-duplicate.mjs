#!/usr/bin/env node
// Floods values, and hangs for good when one comes twice (a lock that an early return keeps).
// `glomers test 3b --strict --time-limit 2` finds unanswered-final-read.
import { me, send, serve } from "../serve.mjs"
const seen = new Set(),
  never = new Promise(() => {})
let hung = false,
  peers = []
const take = ({ message }) => {
  if (hung) {
    return never
  }
  if (seen.has(message)) {
    return void (hung = true)
  }
  seen.add(message)
  for (const peer of peers) {
    send(peer, { type: "pass", message })
  }
}
serve({
  topology: ({ topology }) => void (peers = topology[me.id]),
  broadcast: take,
  pass: take,
  read: () => (hung ? never : { messages: [...seen] })
})
