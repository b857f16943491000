// A single node for all workloads. `before` is called before each request of a client, and may throw. The node begins
// in the state after the `earlier` requests.
import { MaelstromError, Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"

export const serve = (workload, before, earlier = []) => {
  const node = new Node()
  const handlers = {}
  const on = (type, handler) => {
    handlers[type] = handler
    node.on(type, (_src, body) => (before(body), handler(body) ?? {}))
  }
  const [messages, elements, values, committed] = [[], [], new Map(), {}]
  const logs = {}
  let [ids, sum] = [0, 0]
  const valueOf = (key) => {
    if (!values.has(key)) {
      throw new MaelstromError(20, "no such key")
    }
    return values.get(key)
  }
  node.on("topology", () => ({}))
  on("echo", ({ echo }) => ({ echo }))
  on("generate", () => ({ id: ids++ }))
  on("broadcast", ({ message }) => void messages.push(message))
  on("add", ({ delta = 0, element }) => void (workload === "g-set" ? elements.push(element) : (sum += delta)))
  on("read", ({ key }) =>
    key === undefined
      ? workload === "broadcast"
        ? { messages }
        : { value: workload === "g-set" ? elements : sum }
      : { value: valueOf(key) }
  )
  on("write", ({ key, value }) => void values.set(key, value))
  on("cas", ({ from, key, to }) => {
    if (valueOf(key) !== from) {
      throw new MaelstromError(22, "another value")
    }
    values.set(key, to)
  })
  on("send", ({ key, msg }) => ({ offset: (logs[key] ??= []).push(msg) - 1 }))
  on("poll", ({ offsets }) => {
    const polled = Object.entries(offsets).map(([key, first]) => [
      key,
      (logs[key] ?? []).map((msg, offset) => [offset, msg]).slice(first)
    ])
    return { msgs: Object.fromEntries(polled) }
  })
  on("commit_offsets", ({ offsets }) => {
    for (const [key, offset] of Object.entries(offsets)) {
      committed[key] = Math.max(committed[key] ?? 0, offset)
    }
  })
  on("list_committed_offsets", ({ keys }) => ({
    offsets: Object.fromEntries(Object.entries(committed).filter(([key]) => keys.includes(key)))
  }))
  on("txn", ({ txn }) => ({
    txn: txn.map(([f, key, value]) => {
      if (f === "r") {
        return [f, key, values.get(key) ?? null]
      }
      values.set(key, f === "w" ? value : [...(values.get(key) ?? []), value])
      return [f, key, value]
    })
  }))
  for (const body of earlier) {
    try {
      handlers[body.type](body)
    } catch {
      // The request was refused then too.
    }
  }
  node.run()
}
