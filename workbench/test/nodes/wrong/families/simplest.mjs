// The simplest mistake of each workload, which the last argument names.
import { serve } from "../serve.mjs"

const [values, logs, data] = [[], {}, {}]
let count = 0

const ownSet = (add, field, result) => ({
  [add]: (body) => void values.push(body[field]),
  read: () => ({ [result]: values })
})
const refusal = (code) => ({ type: "error", code })
const microOperations = {
  r: (key) => data[key] ?? null,
  w: (key, value) => (data[key] = value),
  append: (key, value) => ((data[key] = [...(data[key] ?? []), value]), value)
}

const mistakes = {
  "echoes-a-constant": { echo: () => ({ echo: "constant" }) },
  "counts-ids-alone": { generate: () => ({ id: count++ }) },
  "keeps-its-messages": ownSet("broadcast", "message", "messages"),
  "keeps-its-elements": ownSet("add", "element", "value"),
  "always-answers-zero": { read: () => ({ value: 0 }) },
  "keeps-its-additions": { add: ({ delta }) => void (count += delta), read: () => ({ value: count }) },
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
