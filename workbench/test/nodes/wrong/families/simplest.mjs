// The simplest mistake of each workload, which the last argument names.
import { call, me, serve } from "../serve.mjs"

const [values, logs, data] = [[], {}, {}]
let count = 0

const ownSet = (type, field, result) => ({
  [type]: (body) => void values.push(body[field]),
  read: () => ({ [result]: values })
})
const refusal = (code) => ({ type: "error", code })
const microOperations = {
  r: (key) => data[key] ?? null,
  w: (key, value) => (data[key] = value),
  append: (key, value) => ((data[key] = [...(data[key] ?? []), value]), value)
}

const total = async () => (await call("lin-kv", { type: "read", key: "total" })).value ?? 0
const overwrite = async (value) => void (await call("lin-kv", { type: "write", key: "total", value }))
const add = async ({ delta }) => {
  const from = await total()
  const { type } = await call("lin-kv", {
    type: "cas",
    key: "total",
    from,
    to: from + delta,
    create_if_not_exists: true
  })
  return type === "error" ? add({ delta }) : undefined
}

// These three serve a counter with a key for each node.
const shareOf = async (key) => (await call("lin-kv", { type: "read", key })).value ?? 0
const store = async (value) => void (await call("lin-kv", { type: "write", key: me.id, value }))
const sumOf = async (ids) => (await Promise.all(ids.map(shareOf))).reduce((sum, share) => sum + share, 0)

const mistakes = {
  "echoes-a-constant": { echo: () => ({ echo: "constant" }) },
  "counts-ids-alone": { generate: () => ({ id: count++ }) },
  "keeps-its-messages": ownSet("broadcast", "message", "messages"),
  "keeps-its-elements": ownSet("add", "element", "value"),
  "always-answers-zero": { read: () => ({ value: 0 }) },
  "keeps-its-additions": { add: ({ delta }) => void (count += delta), read: () => ({ value: count }) },
  "adds-without-comparing": {
    add: async ({ delta }) => overwrite((await total()) + delta),
    read: async () => ({ value: await total() })
  },
  "writes-back-what-it-reads": {
    add,
    read: async () => {
      const value = await total()
      await overwrite(value)
      return { value }
    }
  },
  "stores-only-the-delta": { add: ({ delta }) => store(delta), read: async () => ({ value: await sumOf(me.ids) }) },
  "skips-the-third-node": {
    add: ({ delta }) => store((count += delta)),
    read: async () => ({ value: await sumOf(me.ids.slice(0, 2)) })
  },
  "takes-the-total-for-its-share": {
    add: ({ delta }) => store((count += delta)),
    read: async () => ({ value: (count = await sumOf(me.ids)) })
  },
  "keeps-its-logs": {
    send: ({ key, msg }) => ({ offset: (logs[key] ??= []).push([logs[key].length, msg]) - 1 }),
    poll: ({ offsets }) => ({
      msgs: Object.fromEntries(Object.entries(offsets).map(([key, from]) => [key, logs[key]?.slice(from) ?? []]))
    }),
    list_committed_offsets: () => ({ offsets: {} })
  },
  "keeps-its-transactions": {
    txn: ({ txn }) => ({ txn: txn.map(([f, key, value]) => [f, key, microOperations[f](key, value)]) })
  },
  "keeps-its-registers": {
    read: ({ key }) => (key in data ? { value: data[key] } : refusal(20)),
    write: ({ key, value }) => void (data[key] = value),
    cas: ({ key, from, to }) =>
      !(key in data) ? refusal(20) : data[key] !== from ? refusal(22) : void (data[key] = to)
  }
}

serve(mistakes[process.argv.at(-1)])
