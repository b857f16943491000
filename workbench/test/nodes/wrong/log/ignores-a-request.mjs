// Never replies to the type of request in its first argument, by default `commit_offsets`. A second argument makes it
// reply after that many milliseconds instead.
// `glomers test 5a --rate 20 --time-limit 10` finds unseen.
import { serve } from "../serve.mjs"

const [ignored = "commit_offsets", millis] = process.argv.slice(2)
const logs = {}

serve({
  send: ({ key, msg }) => ({ offset: (logs[key] ??= []).push(msg) - 1 }),
  poll: ({ offsets }) => ({
    msgs: Object.fromEntries(
      Object.entries(offsets).map(([key, from]) => [key, (logs[key] ?? []).map((msg, at) => [at, msg]).slice(from)])
    )
  }),
  commit_offsets: () => ({}),
  list_committed_offsets: () => ({ offsets: {} }),
  [ignored]: () => new Promise((resolve) => millis && setTimeout(resolve, Number(millis), {}))
})
