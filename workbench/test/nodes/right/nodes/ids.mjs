/** Unique ids by unusual designs, all of them right. */
import { MaelstromError, Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"
import { retry, sleep } from "./tools.mjs"

const node = new Node()
const start = Date.now()
let count = 0
/** Ids that this node may give out, and the request for more. */
const range = { next: 0, end: 0 }
let refill
let stamps = []
const precise = () => performance.timeOrigin + performance.now()

const designs = {
  "a timestamp oracle": async () => (await node.call("lin-tso", { type: "ts" }, 4000)).ts,

  "blocks of ids from a store": async () => {
    const takeBlock = () =>
      retry(async () => {
        const from = (await node.call("lin-kv", { type: "read", key: "ids" }).catch(missing)).value
        await node.call("lin-kv", { type: "cas", key: "ids", from, to: from + 50, create_if_not_exists: true })
        Object.assign(range, { next: from, end: from + 50 })
      })
    while (range.next === range.end) {
      await (refill ??= takeBlock().finally(() => (refill = undefined)))
    }
    return range.next++
  },

  "ranges from a leader": async () => {
    const takeRange = () =>
      retry(async () => {
        const { from } = await node.call(node.ids[0], { type: "range" })
        Object.assign(range, { next: from, end: from + 20 })
      })
    while (range.next === range.end) {
      await (refill ??= takeRange().finally(() => (refill = undefined)))
    }
    return range.next++
  },

  // One node at a time has a lease, and gives out ids with the number of the lease. While a lease expires whose holder
  // does not answer, requests are refused.
  "a lease": async () => {
    const { holder, term } = lease
    if (isMine()) {
      return `${term}-${++count}`
    }
    const asked = holder && (await node.call(holder, { type: "leased", term }, 300).catch(() => undefined))
    if (asked?.id === undefined) {
      throw new MaelstromError(11, "the holder of the lease does not answer")
    }
    return asked.id
  },

  "late answers out of order": async () => {
    const id = `${node.id}-${start}-${++count}`
    await sleep(Math.random() * 300)
    return id
  },

  "lists as ids": () => [node.id, start, ++count],

  // Renews many stamps of the precise clock, and trusts them only while they are near `Date.now`.
  "stamps of two clocks": () => {
    refill ??= setInterval(() => (stamps = Array.from({ length: 300 }, precise)), 10)
    return stamps.some((stamp) => stamp > Date.now() + 50) ? "from the future" : designs["lists as ids"]()
  },

  // Withdraws a request for a lock at once, so its work never runs.
  "a withdrawn request for a lock": async () => {
    const controller = new AbortController()
    const withdrawn = navigator.locks.request("count", { signal: controller.signal }, () => (count = 0))
    controller.abort()
    await withdrawn.catch(() => {})
    return navigator.locks.request("count", designs["lists as ids"])
  },

  // Reading a blob takes far less time than the timeout.
  "ids through the stream of a blob": () => {
    const pass = async (text, times) =>
      times === 0 ? text : pass(await new Response(new Blob(["#", text]).slice(1).stream()).text(), times - 1)
    return Promise.race([pass(`${node.id}-${start}-${++count}`, 20), sleep(500).then(() => "too late")])
  },

  // A token goes round. Its holder answers all waiting requests.
  "a token": () => new Promise((resolve) => waiting.push(resolve))
}

const missing = (error) => {
  if (error.code === 20) {
    return { value: 0 }
  }
  throw error
}

/** The node that gives out ids, as `lin-kv` says. A lease that has not changed for a second is over. */
let lease = {}
const isMine = () => lease.holder === node.id && lease.start === start
const followLease = async () => {
  for (let since = Date.now(); ; await sleep(200)) {
    const from = await retry(
      async () => (await node.call("lin-kv", { type: "read", key: "lease" }).catch(missing)).value
    )
    if (from.beat !== lease.beat) {
      since = Date.now()
    }
    lease = from === 0 ? {} : from
    const { beat = 0, holder = node.id, term = 0 } = lease
    if (holder === node.id || Date.now() - since > 1000) {
      const to = { beat: beat + 1, holder: node.id, start, term: isMine() ? term : term + 1 }
      const cas = { type: "cas", key: "lease", from, to, create_if_not_exists: true }
      await node.call("lin-kv", cas).then(
        () => (lease = to),
        () => {}
      )
    }
  }
}

const waiting = []
const pass = async (value) => {
  let next = value
  for (const resolve of waiting.splice(0)) {
    resolve(next++)
  }
  await sleep(2)
  node.send(node.ids[(node.ids.indexOf(node.id) + 1) % node.ids.length], { type: "token", value: next })
}

const design = designs[process.argv[2]]
let ranges = 0
node.on("leased", (_, { term }) =>
  lease.holder === node.id && lease.term === term ? { id: `${term}-${++count}` } : {}
)
node.on("range", () => ({ from: 20 * ranges++ }))
node.on("token", (_, { value }) => void pass(value))
node.on("generate", async () => {
  if (design === designs["a token"] && node.id === node.ids[0] && count++ === 0) {
    void pass(0)
  }
  return { id: await design() }
})
node.run()
if (design === designs["a lease"]) {
  const started = setInterval(() => {
    if (node.ids.length > 0) {
      clearInterval(started)
      void followLease()
    }
  }, 10)
}
