#!/usr/bin/env node
/**
 * The node. Fill in its handlers.
 *
 * A handler receives the sender's name and the body of the request, and returns the body of the reply or a promise of
 * it. Handlers can use
 *
 * - `node.id`, `node.ids`: the name of this node, and of all nodes
 * - `node.send(dest, body)`: sends a message such as `{ type: "news", value: 7 }`
 * - `await node.call(dest, body)`: sends a request and returns the reply
 *
 * A handler for "init" starts before all others. It may call a service, or start a timer for background work.
 */
import { Node } from "./maelstrom.mjs"

const node = new Node()

node.on("echo", (src, body) => ({ echo: body.echo }))

// glomers: each call
// DESCRIPTION
// Request: REQUEST
// Reply:   REPLY
node.on("sample", (src, body) => {
  return { result: 0 }
})

// glomers: end
node.run()
