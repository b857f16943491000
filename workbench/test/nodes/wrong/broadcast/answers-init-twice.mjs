// Answers init in its own handler, although its library answers too.
// `glomers test 3a --time-limit 1` finds repeated-init-reply.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
const seen = new Set()
node.on("init", (src, { msg_id }) => void node.send(src, { type: "init_ok", in_reply_to: msg_id }))
node.on("topology", () => ({}))
node.on("broadcast", (_, { message }) => void seen.add(message))
node.on("read", () => ({ messages: [...seen] }))
node.run()
