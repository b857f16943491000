// Stores a commit in lin-kv with a plain write, which may replace a higher offset. The argument names one of the
// `forms` in which the commits are stored. Each write repeats its offsets in the field `commits`, and a read for
// a list names its client in the field `client`.
// `glomers test 5b --strict --time-limit 2 --concurrency 16 --latency 5 --seed 1 -- object` finds lost-commit.
import { call, me, serve } from "../serve.mjs"

/** A form converts an object of offsets to a stored value, and back. Only the form `keys` has a key for each log. */
const forms = {
  keys: { encode: (offsets, log) => offsets[log], decode: (value, log) => ({ [log]: value }) },
  object: { encode: (offsets) => offsets, decode: (value) => value },
  nested: { encode: (offsets) => ({ state: { offsets }, by: me.id }), decode: ({ state }) => state.offsets },
  text: { encode: (offsets) => JSON.stringify(offsets), decode: (text) => JSON.parse(text) }
}

const { decode, encode } = forms[process.argv[2]]
const isShared = process.argv[2] !== "keys"
const keyOf = (log) => (isShared ? "commits" : `commit_${log}`)
const logs = {}

async function read(log, client) {
  const { value } = await call("lin-kv", { type: "read", key: keyOf(log), client })
  return value === undefined ? {} : decode(value, log)
}

async function commit([log, offset]) {
  const others = isShared ? await read(log) : {}
  const commits = { ...others, [log]: offset }
  await call("lin-kv", { type: "write", key: keyOf(log), value: encode(commits, log), commits })
}

/** Lets n0 handle a request, because it has all records. */
const atFirst = (handle) => async (body) => {
  const { msgs, offset } = me.id === "n0" ? handle(body) : await call("n0", body)
  return { msgs, offset }
}

const recordsFrom = ([log, from]) => [log, (logs[log] ?? []).map((msg, offset) => [offset, msg]).slice(from)]

serve({
  send: atFirst(({ key, msg }) => ({ offset: (logs[key] ??= []).push(msg) - 1 })),
  poll: atFirst(({ offsets }) => ({ msgs: Object.fromEntries(Object.entries(offsets).map(recordsFrom)) })),
  commit_offsets: async ({ offsets }) => {
    for (const entry of Object.entries(offsets)) {
      await commit(entry)
    }
  },
  list_committed_offsets: async ({ keys }, client) => {
    const stored = await Promise.all((isShared ? keys.slice(0, 1) : keys).map((log) => read(log, client)))
    const offsets = Object.assign({}, ...stored)
    return { offsets: Object.fromEntries(keys.map((log) => [log, offsets[log]])) }
  }
})
