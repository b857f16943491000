#!/usr/bin/env node
// Tells one random peer each new value. A node without peers draws forever, and its argument makes it keep its draws:
// `buffers` outside the heap, or `arrays` in it. It logs with timestamps, as the glomers library does.
// `glomers test 3b --time-limit 2` finds lost.
import { me, send, serve } from "../serve.mjs"

const keep = { buffers: () => new Uint8Array(1e6).fill(1), arrays: () => Array(1e5).fill(0.5) }[process.argv[2]]
const drawPeer = () => {
  const kept = []
  for (;;) {
    const peer = me.ids[Math.floor(Math.random() * me.ids.length)]
    if (peer !== me.id) {
      return peer
    }
    if (keep !== undefined) {
      kept.push(keep())
    }
  }
}

const seen = new Set()
const learn = ({ message }) => {
  if (!seen.has(message)) {
    seen.add(message)
    console.error(`timestamp=${new Date().toISOString()} level=INFO message="learned ${message}"`)
    send(drawPeer(), { type: "tell", message })
  }
}
serve({ broadcast: learn, tell: learn, read: () => ({ messages: [...seen] }) })
