/** Loads one challenge for a node. Importing `registry.ts` would build the schemas of all challenges at every start. */
import type { Challenge } from "./Challenge.ts"
import { withClosedStrategies } from "./withClosedStrategies.ts"

/** Loads the challenge with an id such as `3d`. Undefined if there is none. */
export const load = async (id: string): Promise<Challenge | undefined> => {
  const exports = await folders.find(([ids]) => ids.includes(id))?.[1]()
  const challenge = Object.values(exports ?? {}).find((each) => each.id === id)
  return challenge && withClosedStrategies(challenge)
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
