#!/usr/bin/env node
// Every addition waits for the other nodes, whose handler throws.
// `glomers test 4 --time-limit 2` finds never-succeeded.
import { MaelstromError, Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
const share = (peer, delta) =>
  node.call(peer, { type: "share", delta }).catch(() => Promise.reject(new MaelstromError(11, "not now")))
node.on("add", async (_, { delta }) => {
  await Promise.all(node.ids.filter((id) => id !== node.id).map((peer) => share(peer, delta)))
})
node.on("share", () => Promise.reject(new MaelstromError(13, "total is not defined")))
node.on("read", () => ({ value: 0 }))
node.run()
