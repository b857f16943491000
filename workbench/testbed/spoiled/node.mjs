// A right node for every workload, whose messages are spoiled on their way to stdout.
// Its arguments are the workload, the design ("leader" or "store"), and "unspoiled" to print the messages as they are.
import { createInterface } from "node:readline"
import { print } from "./slips.mjs"

const [workload, design, mode] = process.argv.slice(2)
let me, leader
let lastId = 0

const send = (dest, body) =>
  mode === "unspoiled" ? console.log(JSON.stringify({ src: me, dest, body })) : print({ src: me, dest, body })

const waiting = new Map()
const call = (dest, body) =>
  new Promise((resolve) => {
    waiting.set(++lastId, resolve)
    send(dest, { ...body, msg_id: lastId })
  })

const empty = () => ({ ids: 0, sum: 0, values: [], logs: {}, committed: {}, registers: {} })
const error = (code) => ({ type: "error", code, text: "refused" })

/** Each handler changes the state in place, and returns the fields of its reply. */
const handlers = {
  echo: (_, { echo }) => ({ echo }),
  generate: (state) => ({ id: state.ids++ }),
  broadcast: ({ values }, { message }) => void values.push(message),
  add: (state, { delta, element }) => void (element === undefined ? (state.sum += delta) : state.values.push(element)),
  read: ({ registers, sum, values }, { key }) => {
    if (workload === "lin-kv") return key in registers ? { value: registers[key] } : error(20)
    return workload === "broadcast" ? { messages: values } : { value: workload === "g-set" ? values : sum }
  },
  write: ({ registers }, { key, value }) => void (registers[key] = value),
  cas: ({ registers }, { from, key, to }) =>
    registers[key] === from ? void (registers[key] = to) : error(key in registers ? 22 : 20),
  send: ({ logs }, { key, msg }) => ({ offset: (logs[key] ??= []).push(msg) - 1 }),
  poll: ({ logs }, { offsets }) => ({
    msgs: Object.fromEntries(
      Object.entries(offsets).map(([key, from]) => [key, [...(logs[key] ?? []).entries()].slice(from)])
    )
  }),
  commit_offsets: ({ committed }, { offsets }) =>
    Object.entries(offsets).forEach(([key, offset]) => (committed[key] = Math.max(offset, committed[key] ?? 0))),
  list_committed_offsets: ({ committed }, { keys }) => ({
    offsets: Object.fromEntries(keys.filter((key) => key in committed).map((key) => [key, committed[key]]))
  }),
  txn: ({ registers }, { txn }) => ({
    txn: txn.map(([f, key, value]) => {
      if (f === "r") return [f, key, registers[key] ?? null]
      registers[key] = f === "w" ? value : [...(registers[key] ?? []), value]
      return [f, key, value]
    })
  })
}

const apply = (state, request) => ({ type: `${request.type}_ok`, ...handlers[request.type](state, request) })

const own = empty()

const designs = {
  /** The first node has the state. It also writes a backup, which it never uses, so that every store gets requests. */
  leader: async (request) => {
    if (me !== leader) return call(leader, request)
    const reply = structuredClone(apply(own, request))
    const store = ["seq-kv", "lww-kv"][own.values.length % 2]
    void call("lin-tso", { type: "ts" }).then(async ({ ts }) => {
      await call(store, { type: "read", key: "backup" })
      await call(store, { type: "write", key: "backup", value: ts })
    })
    return reply
  },
  /** The state is one value of lin-kv. */
  store: async (request) => {
    for (let attempt = 0; attempt < 10; attempt++) {
      const { value: from = empty() } = await call("lin-kv", { type: "read", key: "state" })
      const to = structuredClone(from)
      const reply = apply(to, request)
      const { type } = await call("lin-kv", { type: "cas", key: "state", from, to, create_if_not_exists: true })
      if (type === "cas_ok") return reply
    }
    return error(11)
  }
}

const answer = async (request) => {
  if (request.type === "init") [me, leader] = [request.node_id, request.node_ids[0]]
  return ["init", "topology"].includes(request.type) ? { type: `${request.type}_ok` } : designs[design](request)
}

createInterface({ input: process.stdin }).on("line", async (line) => {
  const { body, src } = JSON.parse(line)
  const { in_reply_to, msg_id, ...request } = body
  if ("in_reply_to" in body) {
    waiting.get(in_reply_to)?.(request)
  } else if (msg_id !== undefined) {
    // A spoiled request or state can make a handler throw.
    const reply = await answer(request).catch(({ name }) => ({ type: "error", code: 13, text: name }))
    send(src, { ...reply, in_reply_to: msg_id })
  }
})
