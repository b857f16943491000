// Repeats its read and its cas after a timeout, although the cas may have been stored. With the argument `struct` the
// total has a version, with `lock` the additions of a node take turns, and with `plus-one` or `minus-one` every total is
// wrong even without a fault. Each cas names its addition in the field `for`.
// `glomers test 4 --loss 0.2 --time-limit 5` finds final-read-unacceptable.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
const has = (word) => process.argv.includes(word)
const call = (body) => node.call("lin-kv", { ...body, key: "total" }, 200)
const zero = has("struct") ? { total: 0, version: 0 } : 0
const plus = (old, delta) => (has("struct") ? { total: old.total + delta, version: old.version + 1 } : old + delta)

const read = () =>
  call({ type: "read" }).then(
    ({ value }) => value,
    (error) => (error.code === 20 ? zero : read())
  )

async function add(delta, name) {
  const from = await read()
  const cas = { type: "cas", from, to: plus(from, delta), create_if_not_exists: true, for: name }
  await call(cas).catch(() => add(delta, name))
}

let turn = Promise.resolve()

node.on("add", (src, { delta, msg_id }) => {
  const work = () => add(delta, `${src} ${msg_id}`)
  return has("lock") ? (turn = turn.then(work)) : work()
})

node.on("read", async () => {
  const value = await read()
  return { value: (value.total ?? value) + Number(has("plus-one")) - Number(has("minus-one")) }
})

node.run()
