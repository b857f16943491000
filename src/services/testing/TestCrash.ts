/**
 * Cuts a `TestNode` off when it crashes. A test can stop a node only by interrupting it, which runs its finalizers. A
 * real crash runs none, so they must reach neither a store nor a peer.
 */
import { Context, Effect, Layer, Predicate } from "effect"
import type { Message } from "../../protocol/Message.ts"
import { type Kv, LinKv, LwwKv, SeqKv } from "../kv/Kv.ts"
import { LinTso } from "../kv/LinTso.ts"
import type { Connection } from "../transport/Connection.ts"
import { isTestClock } from "../transport/makeClockPatient.ts"
import type { Stores } from "../node/NodeProgram.ts"

/** Wraps stores, so that each operation is interrupted if it begins after the crash. */
export const stores = <R>(
  layer: Layer.Layer<Stores, never, R>,
  hasCrashed: () => boolean
): Layer.Layer<Stores, never, R> => {
  const guard = (member: unknown): unknown =>
    Effect.isEffect(member) ? Effect.suspend(() => (hasCrashed() ? Effect.interrupt : member)) : member
  const guarded = <Service extends object>(service: Service): Service =>
    new Proxy(service, {
      get: (target, key) => {
        const member: unknown = Reflect.get(target, key)
        return Predicate.isFunction(member)
          ? (...args: Array<unknown>) => guard(member.apply(target, args))
          : guard(member)
      }
    })
  const guardedKv = (kv: Kv): Kv => ({ collection: (options) => guarded(kv.collection(options)) })
  return Layer.flatMap(layer, (context) =>
    Layer.succeedContext(
      context.pipe(
        update(LinKv, guardedKv),
        update(SeqKv, guardedKv),
        update(LwwKv, guardedKv),
        update(LinTso, guarded)
      )
    )
  )
}

/**
 * Wraps a connection, so that it drops all messages after the crash, except for the replies that a test awaits. Under
 * a `TestClock` a call would never time out, so it is interrupted, like an operation of a store.
 */
export const connection = (
  inner: Connection,
  isPeer: (id: string) => boolean,
  hasCrashed: () => boolean
): Connection => ({
  ...inner,
  run: (onMessage) => inner.run((message) => (hasCrashed() ? Effect.void : onMessage(message))),
  send: (message) =>
    Effect.suspend(() =>
      hasCrashed() && (isPeer(message.dest) || message.body.in_reply_to === undefined)
        ? Effect.clockWith((clock) => (isCall(message) && isTestClock(clock) ? Effect.interrupt : Effect.void))
        : inner.send(message)
    )
})

const isCall = ({ body }: Message): boolean => body.msg_id !== undefined && body.in_reply_to === undefined

/** A test in JavaScript may provide only the stores that its node uses. */
const update =
  <Id extends Stores, Service>(key: Context.Key<Id, Service>, f: (service: Service) => Service) =>
  (context: Context.Context<Stores>): Context.Context<Stores> => {
    const service = Context.getOrUndefined(context, key)
    return service === undefined ? context : Context.add(context, key, f(service))
  }
