#!/usr/bin/env node
// `list_committed_offsets` forgets to release a lock, so later commits wait for ever.
// `glomers test 5a --rate 50 --time-limit 2` finds unseen.
import { serve } from "../serve.mjs"
const logs = {},
  committed = {}
let locked = false
serve({
  send: ({ key, msg }) => ({ offset: (logs[key] ??= []).push(msg) - 1 }),
  poll: ({ offsets }) => ({
    msgs: Object.fromEntries(
      Object.entries(offsets).map(([key, from]) => [key, (logs[key] ?? []).map((msg, at) => [at, msg]).slice(from)])
    )
  }),
  commit_offsets: ({ offsets }) => (locked ? new Promise(() => {}) : void Object.assign(committed, offsets)),
  list_committed_offsets: ({ keys }) => {
    locked = true
    return { offsets: Object.fromEntries(keys.filter((k) => k in committed).map((k) => [k, committed[k]])) }
  }
})
