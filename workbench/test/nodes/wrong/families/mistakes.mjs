#!/usr/bin/env node
// Nodes with one mistake each, which the last argument names. They have no timer unless their mistake says so.
import { call, me, send, serve } from "../serve.mjs"

const [seen, logs, committed, data] = [new Set(), {}, {}, {}]
const callbacks = new Map()
const batch = []
let turn = Promise.resolve()
let count = 0
let neighbours = []

const pause = (millis) => new Promise((done) => setTimeout(done, millis))
const tell = (body, nodes = me.others) => nodes.forEach((node) => send(node, body))
const within = (millis, reply) => Promise.race([reply, pause(millis)])

const set = {
  topology: ({ topology }) => void (neighbours = topology[me.id]),
  tell: ({ message }) => void seen.add(message),
  read: () => ({ messages: [...seen] })
}
const spreading = (spread) => ({ ...set, broadcast: ({ message }) => void (seen.add(message), spread(message)) })
const forward = ({ message }, src) => {
  const others = seen.has(message) ? [] : neighbours.filter((node) => node !== src)
  seen.add(message)
  tell({ type: "broadcast", message }, others)
}

const counter = { add: ({ delta }) => void (count += delta), read: () => ({ value: count }) }
/** Adds to the stored sum on a timer. If the key is missing, the timer ends, or else it goes on and drops an addition. */
const flushing = (goesOn) => {
  const flush = async () => {
    const [part, { value }] = [count, await call("lin-kv", { type: "read", key: me.id })]
    count -= part
    await (value !== undefined && call("lin-kv", { type: "write", key: me.id, value: value + part }))
    return (value !== undefined || goesOn) && setTimeout(flush, 100)
  }
  let timer
  const add = ({ delta }) => void ((count += delta), (timer ??= setTimeout(flush, 100)))
  return { add, read: async () => ({ value: await stored("lin-kv", me.id) }) }
}
const stored = async (store, key) => (await call(store, { type: "read", key })).value ?? 0

const from = (key, offset) => (logs[key] ?? []).map((record, at) => [at, record]).slice(offset)
const polling = (change) => (request) => ({
  msgs: Object.fromEntries(change(Object.entries(request.offsets).map(([key, at]) => [key, from(key, at)])))
})
const log = {
  send: ({ key, msg }) => ({ offset: (logs[key] ??= []).push(msg) - 1 }),
  poll: polling((found) => found),
  commit_offsets: ({ offsets }) =>
    Object.entries(offsets).forEach(([key, at]) => (committed[key] = Math.max(at, committed[key] ?? 0))),
  list_committed_offsets: () => ({ offsets: committed })
}
const askTwice = async (request) => (await within(100, call("n0", request))) ?? (await call("n0", request))
const atOwner =
  (handle) =>
  async ({ msg_id: _id, ...request }) => {
    const { in_reply_to: _answered, ...reply } = me.id === "n0" ? { ...handle(request) } : await askTwice(request)
    return reply
  }

const execute = (txn) => txn.map(([f, key, value]) => [f, key, f === "r" ? (data[key] ?? null) : (data[key] = value)])
const register = {
  read: ({ key }) => (key in data ? { value: data[key] } : { type: "error", code: 20 }),
  write: ({ key, value }) => void ((data[key] = value), tell({ type: "copy", key, value })),
  cas: ({ from: old, key, to }) =>
    data[key] === old ? register.write({ key, value: to }) : { type: "error", code: key in data ? 22 : 20 },
  copy: ({ key, value }) => void (data[key] = value)
}

const spin = async (request, store = "lin-kv") => {
  const reply = await call(store, request)
  return reply.type === "error" ? spin(request, store) : reply
}

const mistakes = {
  "keeps-values": spreading(() => {}),
  "ignores-news": { ...spreading((message) => tell({ type: "tell", message })), tell: () => {} },
  "sends-once": { ...set, broadcast: forward },
  "sends-batch-once": {
    ...spreading((message) => {
      batch.push(message)
      setTimeout(() => tell({ type: "batch", messages: batch.splice(0) }), 200)
    }),
    batch: ({ messages }) => messages.forEach((message) => seen.add(message))
  },
  "clears-batch-late": {
    ...spreading(async (message) => {
      if (batch.push(message) === 1) {
        await Promise.all(me.others.map((node) => call(node, { type: "batch", messages: [...batch] })))
        batch.length = 0
      }
    }),
    batch: ({ messages }) => void messages.forEach((message) => seen.add(message))
  },
  "never-reads": { ...spreading(() => {}), read: () => new Promise(() => {}) },
  "adds-alone": counter,
  "keeps-callbacks": { add: ({ delta }) => void callbacks.set(callbacks.size, () => delta), read: counter.read },
  "repeats-delta": {
    ...counter,
    add: ({ delta }) => {
      count += delta
      const repeat = async (node) => (await within(100, call(node, { type: "more", delta }))) ?? repeat(node)
      me.others.forEach(repeat)
    },
    more: counter.add
  },
  "overwrites-total": {
    add: async ({ delta }) =>
      void (await call("lin-kv", { type: "write", key: "sum", value: (await stored("lin-kv", "sum")) + delta })),
    read: async () => ({ value: await stored("lin-kv", "sum") })
  },
  "stops-at-error": flushing(false),
  "drops-at-error": flushing(true),
  "keeps-target-of-cas": {
    add: async ({ delta }) => {
      const first = await stored("lin-kv", "sum")
      const cas = { type: "cas", key: "sum", to: first + delta, create_if_not_exists: true }
      const attempt = async (sum) =>
        (await call("lin-kv", { ...cas, from: sum })).type === "error" && attempt(await stored("lin-kv", "sum"))
      await attempt(first)
    },
    read: async () => ({ value: await stored("lin-kv", "sum") })
  },
  // Its timer raises a number in the store until the end, but that number is not the total.
  "adds-alone-with-clock": {
    ...counter,
    init: () => {
      let value = 0
      setInterval(() => call("seq-kv", { type: "write", key: me.id, value: ++value }), 200)
    }
  },
  "appends-alone": log,
  "repeats-send": Object.fromEntries(Object.entries(log).map(([type, handle]) => [type, atOwner(handle)])),
  "renumbers-polls": {
    ...log,
    poll: polling((found) => found.map(([key, records]) => [key, records.map(([, record], at) => [at, record])]))
  },
  "skips-first-record": { ...log, poll: polling((found) => found.map(([key, records]) => [key, records.slice(1)])) },
  "drops-commits": { ...log, commit_offsets: () => {} },
  "takes-offset-early-in-store": {
    ...log,
    send: async ({ key, msg }) => {
      const offset = (logs[key] ??= []).length
      await stored("lin-kv", key)
      logs[key][offset] = msg
      return { offset }
    }
  },
  "answers-zero-in-turn": {
    ...log,
    send: (request) => (turn = turn.then(() => pause(20)).then(() => ({ ...log.send(request), offset: 0 })))
  },
  "mixes-logs": {
    ...log,
    send: ({ msg }) => log.send({ key: "9", msg }),
    poll: polling((found) => found.map(([key]) => [key, from("9", 0)]))
  },
  "asks-n0-for-ids": {
    generate: async () => ({ id: (await call("n0", { type: "next" })).id }),
    next: () => ({ id: count++ })
  },
  "refuses-odd-ids": {
    generate: () => (++count % 2 === 0 ? { id: `${me.id} ${count}` } : { type: "error", code: 11 })
  },
  "executes-alone": { txn: ({ txn }) => ({ txn: execute(txn) }) },
  "writes-through": {
    txn: async ({ txn }) => {
      for (const step of txn) {
        const [f, key, value] = step
        const reply = await call("lin-kv", f === "w" ? { type: "write", key, value } : { type: "read", key })
        step[2] = value ?? reply.value ?? null
      }
      return { txn }
    }
  },
  "copies-without-versions": {
    txn: ({ txn }) => (tell({ type: "copy", writes: txn.filter(([f]) => f === "w") }), { txn: execute(txn) }),
    copy: ({ writes }) => void execute(writes)
  },
  "answers-from-copy": register,
  "never-unlocks": { add: () => spin({ type: "cas", key: "lock", from: 0, to: 1, create_if_not_exists: true }) },
  "ignores-acknowledgements": spreading((message) =>
    me.others.forEach(function repeat(node) {
      call(node, { type: "tell", message }).then(() => repeat(node))
    })
  ),
  // It repeats a stale read of lww-kv until the state is there, which is right.
  "files-keys-by-node": {
    txn: async ({ txn }) => {
      const [from, to] = [await stored("lin-kv", "head"), `${me.id}-${++count}`]
      const state = from === 0 ? {} : (await spin({ type: "read", key: from }, "lww-kv")).value
      const done = txn.map(([f, key, value]) => {
        const list = (state[`${me.id} ${key}`] ??= [])
        return [f, key, f === "r" ? [...list] : (list.push(value), value)]
      })
      await call("lww-kv", { type: "write", key: to, value: state })
      const { type } = await call("lin-kv", { type: "cas", key: "head", from, to, create_if_not_exists: true })
      return type === "error" ? { type, code: 30 } : { txn: done }
    }
  },
  // The name of the latest adder in the store has no effect on the total.
  "adds-alone-with-statistics": {
    add: async (request) => (await call("seq-kv", { type: "write", key: "adder", value: me.id }), counter.add(request)),
    read: async () => (await stored("seq-kv", "adder"), counter.read())
  }
}

serve(mistakes[process.argv.at(-1)])
