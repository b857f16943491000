/** All challenges. To add one, create a folder whose `challenge.ts` exports it, and add a line here. */
import { Function, Layer, Record } from "effect"
import { Peers } from "../internal.ts"
import { append, availableAppend } from "./append/challenge.ts"
import { challenge3a, challenge3b, challenge3c, challenge3d, challenge3e } from "./3-broadcast/challenge.ts"
import type { Challenge, Strategy } from "./Challenge.ts"
import { challenge4, pnCounter } from "./4-counter/challenge.ts"
import { challenge1 } from "./1-echo/challenge.ts"
import { gSet } from "./g-set/challenge.ts"
import { linKv } from "./lin-kv/challenge.ts"
import { challenge5a, challenge5b, challenge5c } from "./5-log/challenge.ts"
import { challenge6a, challenge6b, challenge6c } from "./6-transactions/challenge.ts"
import { challenge2 } from "./2-unique-ids/challenge.ts"

/** A strategy serves clients with a group's `toLayer`. So its `node.handle` and `node.receive` are only for peers. */
const closed = ({ layer, parameter, ...strategy }: Strategy): Strategy => ({
  ...strategy,
  layer: closedLayer(layer),
  ...(parameter && { parameter: { ...parameter, set: (value) => closed(parameter.set(value)) } })
})

/** Strategies that share a layer must still share one, because that is how `compare` knows that they are the same. */
const closedLayer = Function.memoize((layer: Strategy["layer"]) =>
  Layer.provide(layer, Layer.succeed(Peers.AreOnlySenders, true))
)

const withClosedStrategies = ({
  formerStrategies,
  otherStrategies,
  strategies,
  ...challenge
}: Challenge): Challenge => ({
  ...challenge,
  strategies: Record.map(strategies, closed),
  ...(otherStrategies && { otherStrategies: Record.map(otherStrategies, closed) }),
  ...(formerStrategies && { formerStrategies: Record.map(formerStrategies, closed) })
})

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
].map(withClosedStrategies)

/** The ids of all challenges, in order. */
export const ids: ReadonlyArray<string> = challenges.map(({ id }) => id)

/** The challenge with an id such as `3d`. Undefined if there is none. */
export const find = (id: string): Challenge | undefined => challenges.find((challenge) => challenge.id === id)
