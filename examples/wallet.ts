/** A wallet with a race between two fibers, and the same wallet without it. */
import { Effect, Ref } from "effect"

/** Wrong: another fiber may spend the balance between the check and the update. */
export const withdraw = Effect.fn("withdraw")(function* (wallet: Ref.Ref<number>, amount: number) {
  const balance = yield* Ref.get(wallet)
  if (balance >= amount) {
    yield* Ref.update(wallet, (current) => current - amount)
  }
})

export const withdrawAtomically = (wallet: Ref.Ref<number>, amount: number) =>
  Ref.update(wallet, (balance) => (balance >= amount ? balance - amount : balance))
