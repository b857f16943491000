/** Seeds all property tests, so that a commit gets the same inputs in every run. `PROPERTY_SEED` gives other inputs. */
import { Arbitrary } from "effect"

const seed = process.env["PROPERTY_SEED"] ?? "1"

Arbitrary.configureGlobal({ check: { seed }, sample: { seed } })
