/** Seeds all chance in tests, so that a commit gets the same inputs in every run. `PROPERTY_SEED` gives other inputs. */
import { dirname } from "node:path"
import { Arbitrary, Effect, Random } from "effect"
import { beforeEach } from "vitest"

const seed = process.env["PROPERTY_SEED"] ?? "1"

Arbitrary.configureGlobal({ check: { seed }, sample: { seed } })

// Effect's default `Random` draws from `Math.random`. The workbench's tests seed their own simulations.
beforeEach(({ task }) => {
  if (!task.file.filepath.startsWith(dirname(import.meta.dirname))) {
    return undefined
  }
  const unseeded = Math.random
  const seeded = Effect.runSync(Random.withSeed(Effect.service(Random.Random), seed))
  Math.random = () => seeded.nextDoubleUnsafe()
  return () => void (Math.random = unseeded)
})
