/**
 * Nodes with a bug that needs bad luck. The argument names the bug. A node logs when it happens, and to which value:
 * `cause 7`.
 */
import { MaelstromError, Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
const others = () => node.ids.filter((id) => id !== node.id)
const pause = (millis) => new Promise((resolve) => setTimeout(resolve, millis))
/** It may have taken a while, since `began`. */
const cause = (about, began = Date.now()) =>
  console.error(`cause ${JSON.stringify(about)} ${Date.now()} ${Date.now() - began}`)

/** Sends each value to the others, where `send` is given what they do not know yet. */
const broadcast = (send) => {
  const known = new Map()
  const pending = {}
  const learn = (values, from) => {
    for (const value of values.filter((value) => !known.has(value))) {
      known.set(value, Date.now())
      for (const to of others().filter((to) => to !== from)) {
        ;(pending[to] ??= []).push(value)
      }
    }
  }
  node.on("topology", () => ({}))
  node.on("read", () => ({ messages: [...known.keys()] }))
  node.on("share", (src, { values }) => learn(values, src))
  node.on("broadcast", (src, { message }) => learn([message]))
  node.on("init", () => void setInterval(() => others().forEach((to) => send(to, pending, known)), 500))
  return learn
}

/** Adds to a total of its own, which the others receive from time to time. */
const counter = (add) => {
  const totals = {}
  const addOwn = (delta) => {
    totals[node.id] = (totals[node.id] ?? 0) + delta
  }
  node.on("add", (src, { delta }) => add(delta, addOwn))
  node.on("read", () => ({ value: Object.values(totals).reduce((sum, each) => sum + each, 0) }))
  node.on("totals", (src, body) => {
    totals[src] = Math.max(totals[src] ?? 0, body.total)
  })
  node.on("init", () => {
    setInterval(() => others().forEach((to) => node.send(to, { type: "totals", total: totals[node.id] ?? 0 })), 500)
  })
  return addOwn
}

/** The first node answers, and the others ask it. */
const serve = (type, answer) =>
  node.on(type, (src, body) => (node.id === node.ids[0] ? answer(body) : node.call(node.ids[0], body)))

const bugs = {
  /** The reply to a list also takes those values off it that came meanwhile. */
  "broadcast-reply": () => {
    const underWay = new Set()
    broadcast(async (to, pending, known) => {
      const values = pending[to] ?? []
      if (values.length === 0 || underWay.has(to)) {
        return
      }
      const sent = values.length
      underWay.add(to)
      try {
        await node.call(to, { type: "share", values: [...values] })
        for (const value of values.slice(sent)) {
          cause(value, known.get(value))
        }
        pending[to] = []
      } catch {
        // Again with the next timer.
      }
      underWay.delete(to)
    })
  },

  /** A message that another one has overtaken is taken for a copy. */
  "broadcast-overtaken": () => {
    let sent = 0
    const last = {}
    const learn = broadcast(() => {})
    const tell = (values) => others().forEach((to) => node.send(to, { type: "news", values, number: sent }))
    node.on("broadcast", (src, { message }) => {
      learn([message])
      sent++
      tell([message])
    })
    node.on("news", (src, { number, values }) => {
      if (number < (last[src] ?? 0)) {
        cause(values[0])
        return
      }
      last[src] = number
      learn(values, src)
    })
  },

  /** Two additions within two milliseconds are taken for one. */
  "counter-twice": () => {
    let last = 0
    counter((delta, add) => {
      if (Date.now() - last < 2) {
        cause("*")
      } else {
        add(delta)
      }
      last = Date.now()
    })
  },

  /** Additions are lost while the total is being stored. */
  "counter-timer": () => {
    let fresh = 0
    let isStoring = false
    const add = counter((delta) => {
      fresh += delta
      if (isStoring && delta !== 0) {
        cause("*")
      }
    })
    setInterval(async () => {
      const stored = fresh
      isStoring = true
      await pause(5)
      isStoring = false
      add(stored)
      fresh = 0
    }, 700)
  },

  /** The offset is chosen before the record is stored. */
  "log-offset": () => {
    const logs = {}
    const chosen = {}
    node.on("send", async (src, { key, msg }) => {
      const log = (logs[key] ??= [])
      const offset = log.length
      if (chosen[key] === offset) {
        cause("*")
      }
      chosen[key] = offset
      await pause(1)
      log[offset] = msg
      return { offset }
    })
    node.on("poll", (src, { offsets }) => ({
      msgs: Object.fromEntries(
        Object.entries(offsets).map(([key, from]) => [
          key,
          (logs[key] ?? []).slice(from).map((msg, index) => [from + index, msg])
        ])
      )
    }))
    node.on("commit_offsets", () => ({}))
    node.on("list_committed_offsets", () => ({ offsets: {} }))
  },

  /** A transaction waits between its writes, and others come between. */
  "txn-half": () => {
    const registers = {}
    const underWay = new Set()
    node.on("txn", async (src, { txn }) => {
      const keys = txn.map(([, key]) => key)
      if (keys.some((key) => [...underWay].some((other) => other.includes(key)))) {
        cause("*")
      }
      underWay.add(keys)
      const done = []
      for (const [f, key, value] of txn) {
        if (f === "w") {
          registers[key] = value
          // One after the other, which is the bug.
          // oxlint-disable-next-line no-await-in-loop
          await pause(1)
        }
        done.push([f, key, f === "w" ? value : (registers[key] ?? null)])
      }
      underWay.delete(keys)
      return { txn: done }
    })
  },

  /** A compare-and-set reads, waits and writes. The first node has the store. */
  "kv-cas": () => {
    const store = {}
    const busy = new Set()
    const write = (key, value) => {
      if (busy.has(key)) {
        cause("*")
      }
      store[key] = value
    }
    const read = ({ key }) => {
      if (store[key] === undefined) {
        throw new MaelstromError(20, "no such key")
      }
      return { value: store[key] }
    }
    serve("read", read)
    serve("write", ({ key, value }) => write(key, value))
    serve("cas", async ({ from, key, to }) => {
      if (read({ key }).value !== from) {
        throw new MaelstromError(22, "another value")
      }
      if (busy.has(key)) {
        cause("*")
      }
      busy.add(key)
      await pause(2)
      busy.delete(key)
      write(key, to)
    })
  }
}

bugs[process.argv[2]]()
node.run()
