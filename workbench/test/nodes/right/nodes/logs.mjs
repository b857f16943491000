/** Logs by unusual designs, all of them right. */
import { MaelstromError, Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"
import { change, queue, read, retry, sleep } from "./tools.mjs"

const node = new Node()
const logs = new Map()
const committed = new Map()
const inTurn = queue()
let count = 0
const ownerOf = (key) => node.ids[Number(key) % node.ids.length]

/** A log of this node: records with their offsets, `step` apart. */
const local = (step) => ({
  append: async (key, msg) => {
    const log = logs.get(key) ?? logs.set(key, []).get(key)
    log.push([step * log.length + 7 * (step - 1), msg])
    return log.at(-1)[0]
  },
  poll: async (key, from) => (logs.get(key) ?? []).filter(([offset]) => offset >= from),
  commit: async (key, offset) => void committed.set(key, Math.max(offset, committed.get(key) ?? 0)),
  committed: async (key) => committed.get(key)
})

/** Passes everything on to the node that has the log. */
const at = (ownerOf, log) => {
  const remote = (what) => async (key, value) =>
    ownerOf(key) === node.id
      ? log[what](key, value)
      : (await node.call(ownerOf(key), { type: "remote", what, key, value }, 4500)).result
  node.on("remote", async (_, { what, key, value }) => ({ result: await log[what](key, value) }))
  return { append: remote("append"), poll: remote("poll"), commit: remote("commit"), committed: remote("committed") }
}

const stored = {
  // A name for each record, as a compare-and-set without an answer may have been carried out.
  append: async (key, msg) => {
    const name = `${node.id} ${Date.now()} ${++count}`
    const isSame = ([other]) => other === name
    const log = await change(node, `log ${key}`, [], (log) => (log.some(isSame) ? log : [...log, [name, msg]]))
    return log.findIndex(isSame)
  },
  poll: async (key, from) =>
    (await retry(() => read(node, `log ${key}`, []))).map(([, msg], offset) => [offset, msg]).slice(from),
  commit: (key, offset) => change(node, `commit ${key}`, -1, (latest) => Math.max(latest, offset)),
  committed: async (key) => {
    const offset = await retry(() => read(node, `commit ${key}`, -1))
    return offset === -1 ? undefined : offset
  }
}

const designs = {
  "one value in a store for each log": () => stored,

  // Handles one request at a time, like a program with one mutex for everything.
  "a store and one mutex": () =>
    Object.fromEntries(Object.entries(stored).map(([name, run]) => [name, (...args) => inTurn(() => run(...args))])),

  // Refuses commits while the store is late, and for a second afterwards.
  "a breaker for a late store": () => {
    let [askedAt, closesAt] = [Infinity, 0]
    const isLate = () => Date.now() - askedAt > 50
    const watch = async () => {
      askedAt = Date.now()
      await retry(() => node.call("lin-kv", { type: "write", key: "ping", value: 0 }))
      ;[askedAt, closesAt] = [Infinity, isLate() ? Date.now() + 1000 : closesAt]
      setTimeout(watch, 100)
    }
    setTimeout(watch, 200)
    const commit = async (key, offset) => {
      if (isLate() || Date.now() < closesAt) {
        throw new MaelstromError(11, "the store is late")
      }
      return stored.commit(key, offset)
    }
    return { ...stored, commit }
  },

  "an owner for each log": () => at(ownerOf, local(1)),

  "a leader whose offsets have gaps": () => at(() => node.ids[0], local(10)),

  // The leader confirms records together, every 20 ms.
  "a leader that answers in batches": () => {
    let batch
    const log = local(1)
    const append = async (key, msg) => {
      await (batch ??= sleep(20).then(() => (batch = undefined)))
      return log.append(key, msg)
    }
    return at(() => node.ids[0], { ...log, append })
  }
}

const log = designs[process.argv[2]]()
const forEach = async (entries, run) => {
  const found = await Promise.all(entries.map(async ([key, value]) => [key, await run(key, value)]))
  return Object.fromEntries(found.filter(([, value]) => value !== undefined))
}
node.on("send", async (_, { key, msg }) => ({ offset: await log.append(key, msg) }))
node.on("poll", async (_, { offsets }) => ({ msgs: await forEach(Object.entries(offsets), log.poll) }))
node.on("commit_offsets", async (_, { offsets }) => {
  await forEach(Object.entries(offsets), log.commit)
  return {}
})
node.on("list_committed_offsets", async (_, { keys }) => ({
  offsets: await forEach(
    keys.map((key) => [key]),
    log.committed
  )
}))
node.run()
