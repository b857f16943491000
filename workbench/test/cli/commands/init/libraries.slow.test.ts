/** The libraries of the templates work with ordinary code of their languages. */
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { execFileSync } from "node:child_process"
import { cpSync } from "node:fs"
import { join } from "node:path"
import { Echo } from "../../../../../src/protocol/WorkloadCalls.ts"
import * as Simulation from "../../../../run/Simulation.ts"
import { rust } from "../../../../testbed/Toolchains.ts"
import { has, makeFolder } from "../../../support/world/guests/lockstep/probes.ts"

const { folder, write } = makeFolder()

const template = (path: string): string => join(import.meta.dirname, "../../../../cli/commands/init/templates", path)

const fixture = (name: string): string => join(import.meta.dirname, "../../../fixtures/guests", name)

describe.skipIf(rust === undefined)("the library in Rust", () => {
  it.effect("wakes a call with a reply, a call that times out, and a sleep", () =>
    Effect.gen(function* () {
      cpSync(template("rust/src"), folder, { recursive: true })
      cpSync(fixture("woken.rs"), join(folder, "main.rs"))
      const flags = ["--edition", "2021", "--target", rust!.target, "-o", "node.wasm"]
      execFileSync(rust!.rustc, [...flags, "main.rs"], { cwd: folder, stdio: "pipe" })
      const { echo } = yield* Simulation.run({ program: join(folder, "node.wasm") }, { size: 2 }, ({ nodes: [node] }) =>
        node.call(Echo.echo, { echo: "" })
      )
      assert.strictEqual(echo, "answered: true, timed out: true")
    })
  )
})

/** The results of expressions in Java, each as a line. */
const inJava = (...expressions: ReadonlyArray<string>): ReadonlyArray<string> => {
  const prints = expressions.map((expression) => `System.out.println(${expression});`).join("\n")
  const main = write("Main.java", `import java.util.*; class Main { public static void main(String[] a) {${prints}} }`)
  execFileSync("javac", ["-d", folder, main, template("java/Json.java")])
  return execFileSync("java", ["-cp", folder, "Main"], { encoding: "utf8" }).trimEnd().split("\n")
}

describe.skipIf(!has("javac"))("the library in Java", () => {
  it("reads every long as a Long, and other numbers as BigDecimals", () => {
    const numbers = ["0", "9223372036854775807", "-9223372036854775808", "9223372036854775808", "1.0", "1e3"]
    assert.deepStrictEqual(inJava(...numbers.map((number) => `Json.parse("${number}").getClass().getSimpleName()`)), [
      "Long",
      "Long",
      "Long",
      "BigDecimal",
      "BigDecimal",
      "BigDecimal"
    ])
  })

  it("prints UUIDs, enums and text as strings, arrays as lists, and other objects as they print themselves", () => {
    const printed = {
      "new UUID(0, 1)": '"00000000-0000-0000-0000-000000000001"',
      "Thread.State.NEW": '"NEW"',
      "'a'": '"a"',
      'new StringBuilder("a")': '"a"',
      "new long[][] {{1, 2}, {}}": "[[1,2],[]]",
      "new Object[] {null}": "[null]",
      "new java.util.concurrent.atomic.AtomicBoolean()": "false",
      "Optional.of(5)": "Optional[5]"
    }
    assert.deepStrictEqual(
      inJava(...Object.keys(printed).map((value) => `Json.print(${value})`)),
      Object.values(printed)
    )
  })
})
