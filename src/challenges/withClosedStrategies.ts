/** Keeps clients away from the calls between a strategy's nodes. */
import { Function, Layer, Record } from "effect"
import { Peers } from "../internal.ts"
import type { Challenge, Strategy } from "./Challenge.ts"

/** The challenge, with strategies that accept the calls between nodes only from nodes. */
export const withClosedStrategies = ({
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

/** A strategy serves clients with a group's `toLayer`. So its `node.handle` and `node.receive` are only for peers. */
const closed = ({ layer, parameter, ...strategy }: Strategy): Strategy => ({
  ...strategy,
  layer: closedLayer(layer),
  ...(parameter && { parameter: { ...parameter, set: (value) => closed(parameter.set(value)) } })
})

/** Strategies that share a layer must still share one, because that is how `compare` knows that they are the same. */
export const closedLayer = Function.memoize((layer: Strategy["layer"]) =>
  Layer.provide(layer, Layer.succeed(Peers.AreOnlySenders, true))
)
