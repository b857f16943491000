import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import * as Computation from "../../../cli/process/Computation.ts"

it.effect("leaves signals to the system while something is computed, and nobody could hear of them", () =>
  Effect.gen(function* () {
    const heard: Array<string> = []
    process.on("SIGTERM", () => heard.push("on")).once("SIGTERM", () => heard.push("once"))
    const before = process.listenerCount("SIGTERM")
    assert.strictEqual(yield* Computation.run(() => process.listenerCount("SIGTERM")), 0)
    assert.strictEqual(process.listenerCount("SIGTERM"), before)
    process.emit("SIGTERM")
    process.emit("SIGTERM")
    assert.deepStrictEqual(heard, ["on", "once", "on"])
    process.removeAllListeners("SIGTERM")
  })
)
