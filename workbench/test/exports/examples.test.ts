import { readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { assert, describe, it } from "@effect/vitest"

const root = join(import.meta.dirname, "../../..")
const read = (name: string) => readFileSync(join(root, name), "utf8")
const codeOf = (name: string) => Array.from(read(name).matchAll(/^```ts\n(.*?\n)```$/gms), ([, code]) => code!)
const examples = readdirSync(join(root, "examples")).map((name) => read(`examples/${name}`))

describe("the code that pages show", () => {
  it("is copied into package.md, runners.md and fibers.md from the tested examples", () => {
    const shown = [...codeOf("docs/package.md"), ...codeOf("docs/runners.md"), ...codeOf("docs/fibers.md")]
    assert.isAtLeast(shown.length, 4)
    assert.deepStrictEqual(
      shown.filter((code) => !examples.some((example) => example.includes(code))),
      []
    )
  })

  it.each(["2-unique-ids", "3-broadcast", "4-counter", "5-log", "6-transactions"])(
    "begins with a link to the simplest strategy, which the site replaces by the code: docs/%s.md",
    (challenge) => {
      const [, link] = /^(\[.*\]\(\.\.\/src.*\))$/m.exec(read(`docs/${challenge}.md`)) ?? []
      assert.strictEqual(link, `[\`simple.ts\`](../src/challenges/${challenge}/simple.ts)`)
    }
  )

  it.each([
    ["README.md", "3-broadcast/simple.ts"],
    ["docs/1-echo.md", "1-echo/challenge.ts"]
  ])("is part of a strategy: %s", (page, file) => {
    const shown = codeOf(page)
    assert.lengthOf(shown, 1)
    assert.include(read(`src/challenges/${file}`), shown[0]!)
  })

  it("is part of the protocol, for the schema of transactions", () => {
    const [shown = ""] = codeOf("docs/6-transactions.md")
    assert.include(shown, "Schema.Tuple")
    assert.includeMembers(read("src/protocol/WorkloadCalls.ts").split("\n"), shown.split("\n"))
  })
})
