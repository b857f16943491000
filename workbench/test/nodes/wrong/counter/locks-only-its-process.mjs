// Reads and then writes the total under a lock of its own process, which keeps no other node from doing the same.
// `glomers test 4 --latency 5 --time-limit 2` finds final-read-unacceptable.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()

const read = () =>
  node.call("lin-kv", { type: "read", key: "total" }).then(
    ({ value }) => value,
    () => 0
  )

node.on("add", (src, { delta }) =>
  navigator.locks.request("total", async () => {
    await node.call("lin-kv", { type: "write", key: "total", value: (await read()) + delta })
  })
)
node.on("read", async () => ({ value: await read() }))

node.run()
