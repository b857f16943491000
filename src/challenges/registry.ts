/** All challenges. To add one, create a folder whose `challenge.ts` exports it, and add it here and in `load.ts`. */
import { append, availableAppend } from "./append/challenge.ts"
import { challenge3a, challenge3b, challenge3c, challenge3d, challenge3e } from "./3-broadcast/challenge.ts"
import type { Challenge } from "./Challenge.ts"
import { challenge4, pnCounter } from "./4-counter/challenge.ts"
import { challenge1 } from "./1-echo/challenge.ts"
import { gSet } from "./g-set/challenge.ts"
import { linKv } from "./lin-kv/challenge.ts"
import { challenge5a, challenge5b, challenge5c } from "./5-log/challenge.ts"
import { challenge6a, challenge6b, challenge6c } from "./6-transactions/challenge.ts"
import { challenge2 } from "./2-unique-ids/challenge.ts"

/** All challenges in order of their ids. Those with a word as id are Maelstrom's other workloads. */
export const challenges: ReadonlyArray<Challenge> = [
  challenge1,
  challenge2,
  challenge3a,
  challenge3b,
  challenge3c,
  challenge3d,
  challenge3e,
  challenge4,
  challenge5a,
  challenge5b,
  challenge5c,
  challenge6a,
  challenge6b,
  challenge6c,
  append,
  availableAppend,
  gSet,
  linKv,
  pnCounter
]

/** The ids of all challenges, in order. */
export const ids: ReadonlyArray<string> = challenges.map(({ id }) => id)

/** The challenge with an id such as `3d`. Undefined if there is none. */
export const find = (id: string): Challenge | undefined => challenges.find((challenge) => challenge.id === id)
