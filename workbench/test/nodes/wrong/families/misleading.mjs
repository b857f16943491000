#!/usr/bin/env node
// Nodes whose failures are easy to describe wrongly. The first argument chooses the node.
import { Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

const node = new Node()
const peers = () => node.ids.filter((id) => id !== node.id)

/** A log in the memory of one node. `read` chooses the records that a poll from an offset returns. */
const serveLog = (read, afterSend = () => {}) => {
  const logs = {}
  node.on("send", (_, { key, msg }) => {
    const offset = (logs[key] ??= []).length
    logs[key].push([offset, msg])
    afterSend()
    return { offset }
  })
  const from = ([key, first]) => [key, read(logs[key] ?? [], first)]
  node.on("poll", (_, { offsets }) => ({ msgs: Object.fromEntries(Object.entries(offsets).map(from)) }))
  node.on("commit_offsets", () => ({}))
  node.on("list_committed_offsets", () => ({ offsets: {} }))
}

const nodes = {
  /** A counter that reads the others' totals on a timer, and does not write first. */
  "no-refresh": () => {
    const totals = {}
    node.on("add", async (_, { delta }) => {
      totals[node.id] = (totals[node.id] ?? 0) + delta
    })
    node.on("read", () => ({ value: Object.values(totals).reduce((sum, total) => sum + total, 0) }))
    const round = async () => {
      await node.call("seq-kv", { type: "write", key: node.id, value: totals[node.id] ?? 0 })
      for (const key of peers()) {
        // oxlint-disable-next-line no-await-in-loop -- This node reads one total after the other.
        totals[key] = (await node.call("seq-kv", { type: "read", key }).catch(() => ({ value: 0 }))).value
      }
    }
    setInterval(round, 400)
  },

  /** A log whose offsets are timestamps. A poll skips a record that is still on its way from another node. */
  timestamps: () => {
    const [logs, unsent] = [{}, []]
    const add = ({ key, msg, offset }) =>
      (logs[key] = [...(logs[key] ?? []), [offset, msg]].toSorted(([a], [b]) => a - b))
    const flush = () => node.send(peers()[0] ?? node.id, { type: "items", items: unsent.splice(0) })
    node.on("items", (src, { items }) => void (src === node.id || items.forEach(add)))
    node.on("send", async (_, { key, msg }) => {
      const { ts: offset } = await node.call("lin-tso", { type: "ts" })
      add({ key, offset, msg })
      if (unsent.push({ key, offset, msg }) === 1) {
        setTimeout(flush, 5)
      }
      return { offset }
    })
    const from = ([key, first]) => [key, (logs[key] ?? []).filter(([offset]) => offset >= first)]
    node.on("poll", (_, { offsets }) => ({ msgs: Object.fromEntries(Object.entries(offsets).map(from)) }))
    node.on("commit_offsets", () => ({}))
    node.on("list_committed_offsets", () => ({ offsets: {} }))
  },

  /** A log whose polls never return the newest record. */
  "hides-last": () => serveLog((records, first) => records.slice(first, -1)),

  /** A correct log, which also counts its records with a compare-and-set that it repeats without reading again. */
  "stuck-cas": () => {
    const count = () =>
      node.call("lin-kv", { type: "cas", key: "count", from: 0, to: 1, create_if_not_exists: true }).catch(count)
    serveLog((records, first) => records.slice(first), count)
  },

  /** Forwards the first value whenever it arrives. */
  floods: () => {
    node.on("topology", () => ({}))
    node.on("read", () => ({ messages: [0] }))
    node.on("broadcast", (_, { message }) => {
      if (message === 0) {
        node.send(peers()[0], { type: "broadcast", message })
      }
    })
  },

  /** Ends at its third request, with a long stack trace. */
  panics: () => {
    let count = 0
    node.on("echo", (_, { echo }) => {
      if (++count === 3) {
        console.error(`thread 'main' panicked at main.rs:4:9:\nthe key is missing${"\n   1: tokio::poll".repeat(30)}`)
        process.exit(101)
      }
      return { echo }
    })
  },

  /** Prints two messages into each other, and keeps printing. */
  tears: () =>
    node.on("echo", () => {
      setInterval(() => process.stdout.write('{"src":"n0","dest":"c1"{"sr,c":"b"ody":}}\n'), 1)
    })
}

nodes[process.argv[2]]()
node.run()
