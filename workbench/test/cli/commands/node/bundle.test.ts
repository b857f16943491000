import { assert, describe, it } from "@effect/vitest"
import { readFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { inject } from "vitest"

const read = (name) => readFileSync(join(dirname(inject("executable")), name), "utf8")

/** The names of a file of the program, and of all files that it imports statically. */
const withImports = (name) => [
  name,
  ...Array.from(read(name).matchAll(/(?:from|import)"\.\/([^"]+)"/g)).flatMap(([, other]) => withImports(other))
]

const codeOf = (folder) => [...new Set(withImports(`glomers-node-${folder}.mjs`))].map(read).join("")

describe("the bundle that a node loads", () => {
  // Using `Schema` as a value, for example by destructuring it, adds 200 kB to every start.
  it("leaves out the parts of Effect that no node uses", () => {
    assert.isBelow(codeOf("1-echo").length, 330_000)
    assert.isBelow(codeOf("5-log").length, 450_000)
  })

  it("has the strategies of one challenge, and Raft only if they need it", () => {
    const texts = { raft: "AppendEntries", log: "rendezvous hashing", counter: "collect additions" }
    const found = (folder) => Object.keys(texts).filter((name) => codeOf(folder).includes(texts[name]))
    assert.deepStrictEqual(["1-echo", "4-counter", "5-log"].map(found), [[], ["counter"], ["raft", "log"]])
  })

  it("has no Raft for the defaults of 4, 5b and 6c, and replication only for that of 6c", () => {
    const large = ["glomers-node-Raft.mjs", "glomers-node-replication.mjs"]
    const found = (name) => large.filter((file) => withImports(`glomers-node-${name}.mjs`).includes(file))
    assert.deepStrictEqual(["perNode", "sharded", "replicated"].map(found), [[], [], ["glomers-node-replication.mjs"]])
  })
})
