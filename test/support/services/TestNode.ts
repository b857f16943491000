/** The test node of the package, with `strict`, the limits of a real node, and Maelstrom's stores, which `peers` play. */
import { Context, Deferred, Effect, Layer, type Scope } from "effect"
import * as NodeProgram from "../../../src/services/node/NodeProgram.ts"
import type { Services } from "../../../src/services/node/NodeProgram.ts"
import * as Public from "../../../src/services/testing/TestNode.ts"
import { defaultLimits, makeLimits, NodeLimits } from "../../../src/services/shared/NodeLimits.ts"

export type TestNode<E = never> = Public.TestNode<E>

const stores = NodeProgram.layerMaelstrom

/** The package's test node replaces only the object `defaultLimits`, and keeps an equal one. */
const withRealLimits = Effect.updateService(NodeLimits, (limits) => (limits === defaultLimits ? realLimits : limits))
const realLimits = makeLimits()

/** Runs a node, which waits for its `init`. */
export const run = <E>(layer: NodeProgram.NodeLayer<E>, options?: Public.Options) =>
  withRealLimits(Public.run(layer, { stores, strict: true, ...options }))

/** Runs a node, and initialises it. */
export const start = <E>(layer: NodeProgram.NodeLayer<E>, options?: Public.Options) =>
  withRealLimits(Public.start(layer, { stores, strict: true, ...options }))

/** Runs a node without handlers, and returns the services that its layer receives. */
export const services = Effect.fnUntraced(function* (
  options?: Public.Options
): Effect.fn.Return<{ readonly node: TestNode; readonly context: Context.Context<Services> }, never, Scope.Scope> {
  const handedOut = yield* Deferred.make<Context.Context<Services>>()
  const node = yield* start(
    Layer.effectDiscard(Effect.flatMap(Effect.context<Services>(), (context) => Deferred.succeed(handedOut, context))),
    options
  )
  return { node, context: yield* Deferred.await(handedOut) }
})
