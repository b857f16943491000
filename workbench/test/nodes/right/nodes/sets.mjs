/** Broadcast, and counters as sets of additions, by unusual designs, all of them right. */
import { MaelstromError, Node } from "../../../../cli/commands/init/templates/js/maelstrom.mjs"
import { appendFileSync, existsSync, readFileSync } from "node:fs"
import { change, queue, read, retry, sleep } from "./tools.mjs"

const node = new Node()
/** Everything that this node has, by a name. */
const known = new Map()
let count = 0
const learn = (entries) => entries.forEach(([name, value]) => known.set(name, value))
const all = async () => [...known.values()]
const peers = () => node.ids.filter((id) => id !== node.id)
const every = (millis, action) => setInterval(() => node.ids.length > 0 && action(), millis)
const randomPeer = () => peers()[Math.floor(Math.random() * peers().length)]
const inTurn = queue()

/** Writes an entry to the disk. */
const keep = (entry) => {
  appendFileSync("journal", `\n${JSON.stringify(entry)}\n`, { flush: true })
  learn([entry])
}

/** Each design stores a value under a name, and returns all values. */
const designs = {
  // Everything to one random node, twice a second.
  "slow gossip": () => {
    every(500, () => peers().length > 0 && node.send(randomPeer(), { type: "gossip", entries: [...known] }))
    return { add: async (name, value) => learn([[name, value]]), all }
  },

  // Asks a random node for missing values.
  "pulls what it lacks": () => {
    node.on("missing", (_, { names }) => {
      const has = new Set(names)
      return { entries: [...known].filter(([name]) => !has.has(name)) }
    })
    every(300, () =>
      node.call(randomPeer(), { type: "missing", names: [...known.keys()] }).then(
        ({ entries }) => learn(entries),
        () => {}
      )
    )
    return { add: async (name, value) => learn([[name, value]]), all }
  },

  // Passes each value to the next node until that has confirmed it.
  "a ring": () => {
    const pass = (name, value) => {
      const next = node.ids[(node.ids.indexOf(node.id) + 1) % node.ids.length]
      void retry(() => node.call(next, { type: "pass", name, value }))
    }
    const add = async (name, value) => {
      if (!known.has(name)) {
        learn([[name, value]])
        pass(name, value)
      }
    }
    node.on("pass", (_, { name, value }) => add(name, value))
    return { add, all }
  },

  "one value in a store": () => ({
    add: (name, value) => change(node, "set", [], (set) => [...set.filter(([other]) => other !== name), [name, value]]),
    all: async () => (await retry(() => read(node, "set", []))).map(([, value]) => value)
  }),

  // Each node writes only its own key, and reads the keys of all nodes.
  "a key for each node": () => ({
    add: (name, value) =>
      inTurn(async () => {
        learn([[name, value]])
        await retry(() => node.call("lin-kv", { type: "write", key: node.id, value: [...known] }))
      }),
    all: async () => {
      const sets = await Promise.all(node.ids.map((id) => retry(() => read(node, id, []))))
      return sets.flat().map(([, value]) => value)
    }
  }),

  // Confirms a value when a majority has it, and tries only once. A read asks a majority, and stores what it finds there.
  "asks a majority": () => {
    const exchange = (entries) => {
      learn(entries)
      const others = Math.floor(node.ids.length / 2)
      return new Promise((resolve, reject) => {
        let replies = 0
        setTimeout(reject, 450, new MaelstromError(0, "no majority has replied"))
        for (const peer of peers()) {
          node.call(peer, { type: "exchange", entries }).then(
            (reply) => {
              learn(reply.entries)
              if (++replies === others) {
                resolve()
              }
            },
            () => {}
          )
        }
      })
    }
    node.on("exchange", (_, { entries }) => {
      learn(entries)
      return { entries: [...known] }
    })
    return {
      add: (name, value) => exchange([[name, value]]),
      all: async () => {
        await exchange([])
        const found = [...known]
        await exchange(found)
        return found.map(([, value]) => value)
      }
    }
  },

  // Confirms a value when it is on the disk, and a second node has it on its disk too. A node shows nothing else.
  "a journal and a second node": () => {
    for (const line of existsSync("journal") ? readFileSync("journal", "utf8").split("\n") : []) {
      // A crash may have torn a line.
      learn(/^\[.*\]$/.test(line) ? [JSON.parse(line)] : [])
    }
    node.on("keep", (_, { entries }) => entries.filter(([name]) => !known.has(name)).forEach(keep))
    every(500, () => node.send(randomPeer(), { type: "keep", entries: [...known] }))
    const add = async (...entry) => {
      keep(entry)
      await retry(() => node.call(randomPeer(), { type: "keep", entries: [entry] }, 300))
    }
    return { add, all }
  },

  // Each value belongs to two nodes. Another one keeps it for an owner that does not answer. Reads ask all nodes.
  "hinted handoff": () => {
    const hints = []
    const give = (owner, entry) => node.call(owner, { type: "keep", entry }, 200)
    node.on("keep", (_, { entry }) => learn([entry]))
    node.on("all", () => ({ entries: [...known] }))
    every(200, () =>
      hints.splice(0).forEach(([owner, entry]) => give(owner, entry).catch(() => hints.push([owner, entry])))
    )
    const add = async (name, value) => {
      const first = name.length + Math.abs(value)
      const owners = [first, first + 1].map((place) => node.ids[place % node.ids.length])
      const entry = [name, value]
      await Promise.all(
        owners.map((owner) =>
          give(owner, entry).catch(() => {
            learn([entry])
            hints.push([owner, entry])
          })
        )
      )
    }
    const ask = (peer) => node.call(peer, { type: "all" }, 200).then(({ entries }) => learn(entries))
    return { add, all: async () => Promise.allSettled(peers().map(ask)).then(all) }
  },

  // Writes everything that has arrived within 50 ms at once.
  "batches for a store": () => {
    let batch
    const store = async (entries) => {
      await sleep(50)
      batch = undefined
      const names = new Set(entries.map(([name]) => name))
      await change(node, "set", [], (set) => [...set.filter(([name]) => !names.has(name)), ...entries])
    }
    const add = (...entry) => {
      if (batch === undefined) {
        const entries = []
        batch = { entries, stored: store(entries) }
      }
      batch.entries.push(entry)
      return batch.stored
    }
    return { add, all: async () => (await retry(() => read(node, "set", []))).map(([, value]) => value) }
  },

  // Confirms a value when every node has it.
  "waits for all nodes": () => {
    node.on("keep", (_, { entries }) => learn(entries))
    const add = async (name, value) => {
      learn([[name, value]])
      await Promise.all(peers().map((peer) => retry(() => node.call(peer, { type: "keep", entries: [[name, value]] }))))
    }
    return { add, all }
  }
}

const { add, all: values } = designs[process.argv[2]]()
const addNew = async (value) => {
  await add(`${node.id} ${Date.now()} ${++count}`, value)
  return {}
}
node.on("gossip", (_, { entries }) => learn(entries))
node.on("topology", () => ({}))
node.on("broadcast", (_, { message }) => addNew(message))
node.on("add", (_, { delta, element }) => addNew(delta ?? element))
node.on("read", async () => {
  const found = await values()
  return process.argv[3] === "sum"
    ? { value: found.reduce((sum, value) => sum + value, 0) }
    : process.argv[3] === "set"
      ? { value: found }
      : { messages: found }
})
node.run()
