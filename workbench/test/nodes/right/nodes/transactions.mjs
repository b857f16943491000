/** Transactions over registers and lists, and a key-value store, by unusual designs, all of them right. */
import { MaelstromError, Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"
import { queue, read, retry, sleep } from "./tools.mjs"

const node = new Node()
const state = new Map()
const inTurn = queue()

/** Carries out micro-operations on values that `get` and `set` give access to. */
const execute = (txn, get, set) =>
  txn.map(([f, key, value]) => {
    const current = get(key) ?? null
    if (f === "r") {
      return [f, key, current]
    }
    if (f === "cas") {
      const [from, to] = value
      if (current === from) {
        set(key, to)
      }
      return [f, key, current === null ? 20 : current === from ? 0 : 22]
    }
    set(key, f === "append" ? [...(get(key) ?? []), value] : value)
    return [f, key, value]
  })
const run = (txn) =>
  execute(
    txn,
    (key) => state.get(key),
    (key, value) => state.set(key, value)
  )
const atLeader = (transact) => {
  node.on("lead", async (_, { txn }) => ({ txn: await transact(txn) }))
  return async (txn) =>
    node.id === node.ids[0] ? transact(txn) : (await node.call(node.ids[0], { type: "lead", txn }, 4500)).txn
}

/** The copy of a register in {@link state}, and the newest of several copies. */
const stored = (key) => state.get(key) ?? { stamp: "", value: null }
const newest = (copies) => copies.reduce((a, b) => (b.stamp > a.stamp ? b : a))

let count = 0
let isLocked = false
let running = 0
const locked = new Set()
const returned = new Set()

const designs = {
  // All keys are one value, changed by compare-and-set. It has the results too, as one without an answer may have been
  // carried out. A node removes the results that it has returned, and the version keeps a late attempt from succeeding.
  "one value in a store": () => (txn) => {
    const name = `${node.id} ${Date.now()} ${++count}`
    return retry(async () => {
      const from = await read(node, "all", { version: 0, values: {}, results: {} })
      if (from.results[name] === undefined) {
        const values = { ...from.values }
        const result = execute(
          txn,
          (key) => values[key],
          (key, value) => (values[key] = value)
        )
        const needed = Object.entries(from.results).filter(([other]) => !returned.has(other))
        const to = { version: from.version + 1, values, results: { ...Object.fromEntries(needed), [name]: result } }
        await node.call("lin-kv", { type: "cas", key: "all", from, to, create_if_not_exists: true })
        return result
      }
      return from.results[name]
    }).finally(() => returned.add(name))
  },

  "a lock that does not wait": () =>
    atLeader(async (txn) => {
      if (isLocked) {
        throw new MaelstromError(30, "locked by another transaction")
      }
      isLocked = true
      const done = run(txn)
      await sleep(2)
      isLocked = false
      return done
    }),

  "a lock for each key that does not wait": () =>
    atLeader(async (txn) => {
      const keys = [...new Set(txn.map(([, key]) => key))]
      if (keys.some((key) => locked.has(key))) {
        throw new MaelstromError(30, "a key is locked")
      }
      keys.forEach((key) => locked.add(key))
      await sleep(3 * Math.random())
      const done = run(txn)
      keys.forEach((key) => locked.delete(key))
      return done
    }),

  // Reads at first, and writes if nothing has changed since.
  "optimistic transactions": () =>
    atLeader(async (txn) => {
      const before = new Map(state)
      await sleep(3 * Math.random())
      if (txn.some(([, key]) => before.get(key) !== state.get(key))) {
        throw new MaelstromError(30, "a key has changed")
      }
      return run(txn)
    }),

  "refusals under load": () =>
    atLeader(async (txn) => {
      if (running >= 3) {
        throw new MaelstromError(11, "three transactions are waiting")
      }
      running += 1
      const done = await inTurn(async () => {
        await sleep(2)
        return run(txn)
      })
      running -= 1
      return done
    }),

  "conflicts by chance": () =>
    atLeader(async (txn) => {
      await sleep(20 * Math.random())
      if (Math.random() < 0.1) {
        throw new MaelstromError(14, "aborted")
      }
      const done = run(txn)
      await sleep(20 * Math.random())
      return done
    }),

  // Registers without a leader: a write gets a newer stamp than a majority has, and tries only once. A read stores the
  // newest value that it finds at a majority there. (Attiya, Bar-Noy, Dolev: "Sharing memory robustly", 1995.)
  "reads that repair copies": () => {
    node.on("stored", (_, { key }) => stored(key))
    node.on("store", (_, { key, entry }) => void state.set(key, newest([stored(key), entry])))
    const askMajority = (body) =>
      new Promise((resolve, reject) => {
        const replies = []
        setTimeout(reject, 400, new MaelstromError(0, "no majority has replied"))
        for (const id of node.ids) {
          node.call(id, body).then(
            (reply) => replies.push(reply) > node.ids.length / 2 && resolve(replies),
            () => {}
          )
        }
      })
    return async ([[f, key, value]]) => {
      const found = newest(await askMajority({ type: "stored", key }))
      const place = String(Number(found.stamp.split(" ")[0]) + 1).padStart(9, "0")
      const entry = f === "r" ? found : { stamp: `${place} ${node.id} ${++count}`, value }
      await askMajority({ type: "store", key, entry })
      return [[f, key, entry.value]]
    }
  },

  // The first node carries out all transactions, and passes their writes down the chain. The last one confirms them, and
  // answers reads. (van Renesse, Schneider: "Chain replication", 2004.)
  "a chain": () => {
    const last = () => node.ids.at(-1)
    const passOn = (entries) => {
      const next = node.ids[node.ids.indexOf(node.id) + 1]
      const place = ++count
      return next === undefined ? undefined : retry(() => node.call(next, { type: "pass", place, entries }, 300))
    }
    let received = 0
    node.on("pass", (_, { place, entries }) =>
      // A repetition may overtake a later change.
      inTurn(async () => {
        if (place > received) {
          received = place
          entries.forEach(([key, value]) => state.set(key, value))
          await passOn(entries)
        }
      })
    )
    const change = atLeader((txn) =>
      inTurn(async () => {
        const done = run(txn)
        await passOn(txn.map(([, key]) => [key, state.get(key) ?? null]))
        return done
      })
    )
    node.on("look", async (_, { txn }) => ({ txn: run(txn) }))
    return async (txn) =>
      txn.some(([f]) => f !== "r")
        ? change(txn)
        : node.id === last()
          ? run(txn)
          : (await node.call(last(), { type: "look", txn }, 4500)).txn
  },

  // Each key belongs to a node. A transaction locks its keys at their nodes, or is refused, and then changes them.
  "two phases": () => {
    const ownerOf = (key) => node.ids[Number(key) % node.ids.length]
    const finished = new Set()
    const holders = new Map()
    node.on("lock", (_, { id, keys }) => {
      if (finished.has(id) || keys.some((key) => (holders.get(key) ?? id) !== id)) {
        throw new MaelstromError(30, "a key is locked")
      }
      keys.forEach((key) => holders.set(key, id))
      return { entries: keys.map((key) => [key, state.get(key) ?? null]) }
    })
    node.on("finish", (_, { id, keys, entries }) => {
      if (!finished.has(id)) {
        finished.add(id)
        entries.forEach(([key, value]) => state.set(key, value))
        keys.filter((key) => holders.get(key) === id).forEach((key) => holders.delete(key))
      }
    })
    return async (txn) => {
      const id = `${node.id} ${++count}`
      const parts = [...Map.groupBy(new Set(txn.map(([, key]) => key)), ownerOf)]
      const finish = (written) =>
        Promise.all(
          parts.map(([owner, keys]) => {
            const entries = written.filter(([key]) => keys.includes(key))
            return retry(() => node.call(owner, { type: "finish", id, keys, entries }, 300))
          })
        )
      const locked = await Promise.allSettled(
        parts.map(([owner, keys]) => node.call(owner, { type: "lock", id, keys }))
      )
      if (locked.some(({ status }) => status === "rejected")) {
        void finish([])
        throw new MaelstromError(30, "another transaction has locked a key")
      }
      const values = new Map(locked.flatMap(({ value }) => value.entries))
      const done = execute(
        txn,
        (key) => values.get(key),
        (key, value) => values.set(key, value)
      )
      await finish([...values])
      return done
    }
  },

  // Each key belongs to a node, which alone reads and changes it.
  "an owner for each key": () => {
    const ownerOf = (key) => node.ids[Number(key) % node.ids.length]
    node.on("own", (_, { txn }) => ({ txn: run(txn) }))
    return async (txn) => {
      const owner = ownerOf(txn[0][1])
      return owner === node.id ? run(txn) : (await node.call(owner, { type: "own", txn }, 4500)).txn
    }
  },

  // The leader confirms nothing before every other node has a copy.
  "a leader with copies": () => {
    node.on("copy", (_, { entries }) => entries.forEach(([key, value]) => state.set(key, value)))
    return atLeader((txn) =>
      inTurn(async () => {
        const done = run(txn)
        const entries = txn.map(([, key]) => [key, state.get(key) ?? null])
        await Promise.all(node.ids.slice(1).map((id) => retry(() => node.call(id, { type: "copy", entries }))))
        return done
      })
    )
  }
}

const transact = designs[process.argv[2]]()
const one = async (f, key, value) => (await transact([[f, key, value]]))[0][2]
node.on("txn", async (_, { txn }) => ({ txn: await transact(txn) }))
node.on("read", async (_, { key }) => {
  const value = await one("r", key, null)
  if (value === null) {
    throw new MaelstromError(20, "no such key")
  }
  return { value }
})
node.on("write", async (_, { key, value }) => {
  await one("w", key, value)
  return {}
})
node.on("cas", async (_, { key, from, to }) => {
  const code = await one("cas", key, [from, to])
  if (code !== 0) {
    throw new MaelstromError(code, "not the value of this key")
  }
  return {}
})
node.run()
