import { once } from "node:events"
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { type AddressInfo, createServer } from "node:net"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { assert, describe, it, onTestFinished } from "@effect/vitest"
import { root } from "../support/sourceFiles.ts"
import { runTurn } from "./runTurn.ts"

/** Runs a turn whose only test has this body. */
const turnOf = (body: string, timeLimit = new AbortController().signal) => {
  const cwd = mkdtempSync(join(tmpdir(), "glomers-search-"))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  symlinkSync(join(root, "node_modules"), join(cwd, "node_modules"))
  writeFileSync(join(cwd, "vitest.config.mjs"), `export default { cacheDir: ".", test: { globals: true } }`)
  writeFileSync(join(cwd, "some.test.mjs"), `it("a test", async () => { ${body} }, 0)`)
  return runTurn({ cwd, args: ["some", "-t", "a test"], seeds: { PROPERTY_SEED: "7", SWEEP_SEEDS: "7..8" }, timeLimit })
}

describe("a turn of the search", () => {
  it("gives its seeds to the tests", async () => {
    assert.deepInclude(await turnOf(`expect(process.env.SWEEP_SEEDS).toBe("7..8")`), { passed: 1, failures: [] })
  })

  it("names the seeds and the error of a test that fails", async () => {
    const { failed, failures } = await turnOf(`throw new Error("a find")`)
    assert.strictEqual(failed, 1)
    assert.match(failures.join(), /PROPERTY_SEED=7 SWEEP_SEEDS=7..8 .*\n {2}a find$/)
  })

  it("ends a worker that never yields at the time limit, and names the seeds", async () => {
    // The worker's connection shows when its loop begins, and when its process ends.
    const server = createServer().listen(0, "127.0.0.1")
    onTestFinished(() => void server.close())
    await once(server, "listening")
    const timeLimit = new AbortController()
    const outcome = turnOf(
      `const { connect } = await import("node:net")
       await new Promise((resolve) => connect(${(server.address() as AddressInfo).port}, "127.0.0.1", resolve))
       for (;;);`,
      timeLimit.signal
    )
    const [socket] = await once(server, "connection")
    timeLimit.abort()
    await once(socket.resume(), "close")
    assert.deepStrictEqual((await outcome).failures, [
      "To repeat a failure: PROPERTY_SEED=7 SWEEP_SEEDS=7..8 npx vitest run some -t 'a test'\n" +
        "  The turn has reached its time limit."
    ])
  })
})
