import { assert, describe, it } from "@effect/vitest"
import { builtinModules, createRequire } from "node:module"
import { Socket } from "node:net"
import { createInterface } from "node:readline"
import { PassThrough } from "node:stream"
import * as NamesOnNode from "../../../world/guests/NamesOnNode.ts"

const modules = "crypto perf_hooks readline readline/promises stream timers timers/promises util".split(" ")

const owners = {
  // Vitest replaces the global console.
  console: process.getBuiltinModule("console"),
  crypto,
  performance,
  require: createRequire(import.meta.url),
  "process.stdout": new Socket(),
  "stream.PassThrough": new PassThrough(),
  "readline.Interface": createInterface({ input: new PassThrough() }),
  ...Object.fromEntries(modules.map((name) => [`node:${name}`, process.getBuiltinModule(name)]))
}

const membersOf = (owner) =>
  owner === null ? [] : [...Object.getOwnPropertyNames(owner), ...membersOf(Object.getPrototypeOf(owner))]

describe("the names that a browser expects on Node", () => {
  it.each(Object.keys(owners))("include every member of %s, and no typo", (name) => {
    const own = membersOf(owners[name]).filter((key) => !(key in Function))
    assert.deepStrictEqual(
      [...own, "tpyo"].filter((key) => !NamesOnNode.mayHave(name, key)),
      ["tpyo"]
    )
  })

  it("include every built-in module, and no typo", () =>
    assert.deepStrictEqual(
      [...builtinModules, "node:tpyo"].filter((name) => !NamesOnNode.hasModule(name)),
      ["node:tpyo"]
    ))
})
