#!/usr/bin/env node
// Acknowledges a value after six seconds.
// `glomers test 3a --time-limit 2` finds never-succeeded.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
const values = []
node.on("topology", () => ({}))
node.on("broadcast", (_, { message }) => new Promise((done) => (values.push(message), setTimeout(done, 6000))))
node.on("read", () => ({ messages: values }))
node.run()
