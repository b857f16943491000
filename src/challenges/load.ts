/**
 * Loads one challenge for a node. Importing `registry.ts` would build the schemas of all challenges at every start.
 *
 * These functions return promises, because a program calls them before its runtime exists, and they only import code.
 */
import { type Challenge, findStrategy, type Strategy } from "./Challenge.ts"

/** Loads the layer of a challenge's strategy, or of its default. Undefined if there is no such strategy. */
export const loadLayer = async (id: string, name?: string): Promise<Strategy["layer"] | undefined> => {
  const layer = await defaults.find(([ids, own]) => ids.includes(id) && (name ?? own) === own)?.[2]()
  if (layer !== undefined) {
    return layer
  }
  const challenge = await load(id)
  return challenge && findStrategy(challenge, name)?.layer
}

/** Loads the challenge with an id such as `3d`. Undefined if there is none. */
export const load = async (id: string): Promise<Challenge | undefined> => {
  const exports = await folders.find(([ids]) => ids.includes(id))?.[1]()
  return Object.values(exports ?? {}).find((each) => each.id === id)
}

type Folder = readonly [ids: ReadonlyArray<string>, load: () => Promise<{ readonly [name: string]: Challenge }>]

const folders: ReadonlyArray<Folder> = [
  [["1"], () => import("./1-echo/challenge.ts")],
  [["2"], () => import("./2-unique-ids/challenge.ts")],
  [["3a", "3b", "3c", "3d", "3e"], () => import("./3-broadcast/challenge.ts")],
  [["4", "pn-counter"], () => import("./4-counter/challenge.ts")],
  [["5a", "5b", "5c"], () => import("./5-log/challenge.ts")],
  [["6a", "6b", "6c"], () => import("./6-transactions/challenge.ts")],
  [["append", "append-available"], () => import("./append/challenge.ts")],
  [["g-set"], () => import("./g-set/challenge.ts")],
  [["lin-kv"], () => import("./lin-kv/challenge.ts")]
]

type Default = readonly [ids: ReadonlyArray<string>, name: string, load: () => Promise<Strategy["layer"]>]

/** The default strategies that are loaded alone, because the others of their folder need Raft or replication. */
const defaults: ReadonlyArray<Default> = [
  [["4"], "per-node", async () => (await import("./4-counter/perNode.ts")).layer("grow-only")],
  [["5b"], "sharded", async () => (await import("./5-log/sharded.ts")).layer],
  [["6b", "6c"], "replicated", async () => (await import("./6-transactions/replicated.ts")).layer]
]
