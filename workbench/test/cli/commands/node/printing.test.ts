import { spawnSync } from "node:child_process"
import { assert, describe, it } from "@effect/vitest"
import { fixture } from "../../../support/world/hosts/processCluster.ts"
import { init } from "../../../support/cli/Process.ts"

describe("a node as a process", () => {
  it("prints to stderr, since stdout belongs to the messages", () => {
    const { stderr, stdout } = spawnSync(process.execPath, [fixture("printing.ts")], { input: init, encoding: "utf8" })
    assert.include(stderr, "a node begins\nso it does\n")
    assert.match(stdout, /^\{.*"init_ok".*\}\n$/)
  })
})
