import { globSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { assert, describe, it } from "@effect/vitest"
import { challenges } from "../../../src/challenges/registry.ts"
import { catalogue } from "../../../src/protocol/RpcError.ts"
import { root } from "../support/sourceFiles.ts"
import * as Markdown from "../support/docs/Markdown.ts"

const read = (name: string) => readFileSync(join(root, name), "utf8")
const files = (pattern: string) => globSync(pattern, { cwd: root, exclude: ["docs/api/**"] }).toSorted()

/** A page indents and breaks its code in its own way. */
const withoutSpace = (code: string) => code.replaceAll(/\s+/g, "")

describe("the manuals", () => {
  it("show only TypeScript that is part of a solution, a test or an example", () => {
    const sources = files("{src,test,examples}/**/*.ts").map((file) => withoutSpace(read(file)))
    const shown = files("{README.md,docs/*.md,workbench/docs/*.md}").flatMap((page) => Markdown.code(read(page)))
    assert.isAbove(shown.length, 25)
    assert.deepStrictEqual(
      shown.filter((code) => !sources.some((source) => source.includes(withoutSpace(code)))),
      []
    )
  })

  it("name every strategy of the solutions, and no other in their tables", () => {
    const pages = files("docs/*.md").map(read)
    const strategies = [...new Set(challenges.flatMap((challenge) => Object.keys(challenge.strategies)))]
    const listed = pages
      .flatMap((page) => Markdown.rows(page, "Strategy"))
      .map((row) => Markdown.nameIn(row["Strategy"]))
    assert.includeMembers(strategies, [...new Set(listed)])
    const text = [read("README.md"), ...pages].join("\n")
    assert.deepStrictEqual(
      strategies.filter((strategy) => !text.includes(`\`${strategy}\``)),
      [],
      "add a row for each of these strategies to the table of its challenge in docs"
    )
  })

  it("list the protocol's errors with their codes", () => {
    const listed = Markdown.rows(read("docs/protocol.md"), "Definite").filter((row) => row["Code"] !== "other")
    assert.deepStrictEqual(
      listed.map((row) => [
        Number(row["Code"]),
        Markdown.nameIn(row["Error"])!.toLowerCase(),
        row["Definite"] === "yes"
      ]),
      catalogue().map(({ code, definite, name }) => [code, name.replaceAll("-", ""), definite])
    )
  })
})
