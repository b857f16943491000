import { assert, describe, it } from "@effect/vitest"
import { execFileSync } from "node:child_process"
import { script } from "../support/explain/script.ts"

/** A program that explains 100 MB of messages, which share one long text and so take little memory themselves. */
const program = (kind: string, links: number): string => `
  import { script } from ${JSON.stringify(new URL("../support/explain/script.ts", import.meta.url))}
  const { explain, send } = script("broadcast")
  const state = "x".repeat(100_000)
  for (let at = 0; at < 1000; at++) {
    send("n0", "n" + (1 + (at % ${links})), { type: "gossip", round: Math.floor(at / ${links}), state })
  }
  process.stdout.write(explain({ kind: "${kind}", measured: 40, limit: 30, count: 1000 }).cause.kind)`

describe("the explanation of traffic", () => {
  it.each([
    { kind: "too-many-messages", links: 24, cause: "common-messages" },
    { kind: "too-many-messages", links: 1, cause: "common-messages" },
    { kind: "endless-messages", links: 1, cause: "distinct-messages" }
  ])("keeps no copy of the messages: $kind on $links links", ({ cause, kind, links }) => {
    const args = ["--max-old-space-size=80", "--input-type=module", "--eval", program(kind, links)]
    assert.strictEqual(execFileSync(process.execPath, args, { encoding: "utf8", stdio: "pipe" }), cause)
  })

  it("counts a long message as repeated only if all its content has arrived on the same link", () => {
    const { explain, send } = script("broadcast")
    const padding = "x".repeat(500)
    for (const [msg_id, [dest, middle]] of ["1a", "2a", "1b", "1a"].entries()) {
      send("n0", `n${dest}`, { type: "gossip", state: `${padding}${middle}${padding}`, msg_id })
    }
    assert.containSubset(explain({ kind: "too-many-messages", measured: 40, limit: 30 }).cause, { repeated: 25 })
  })
})
