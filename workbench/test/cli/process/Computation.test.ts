import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import * as Computation from "../../../cli/process/Computation.ts"

it.effect("removes signal listeners during a blocking computation, and restores them afterwards", () =>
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
