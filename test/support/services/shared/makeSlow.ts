import { Effect } from "effect"

/** A resource that takes a second per batch, fails for `"bad"`, dies for `"deadly"`, and records its batches. */
export const makeSlow = () => {
  const batches: Array<ReadonlyArray<string>> = []
  const run = Effect.fnUntraced(function* (batch: ReadonlyArray<string>) {
    batches.push(batch)
    yield* Effect.sleep("1 second")
    if (batch.includes("deadly")) {
      return yield* Effect.die("deadly")
    }
    return batch.includes("bad") ? yield* Effect.fail("bad") : batch.map((item) => item.toUpperCase())
  })
  return { batches, run }
}
