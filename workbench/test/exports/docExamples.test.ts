import { readFileSync } from "node:fs"
import { join } from "node:path"
import { describe, expect, it } from "@effect/vitest"
import { root, sourceFiles } from "../support/sourceFiles.ts"
import * as context from "../support/exports/exampleContext.ts"

/** The examples in the comments of a file, each under a name of its own. */
const examplesIn = (file: string) => {
  const text = readFileSync(join(root, file), "utf8")
  return Array.from(text.matchAll(/^ *\* ```ts\n(.*?)^ *\* ```/gms), ([, comment], index) => ({
    name: index === 0 ? file : `${file}, ${index + 1}`,
    code: comment!.replaceAll(/^ *\* ?/gm, "").trimEnd()
  }))
}

/** Whether the code uses a name, other than as a member or as the name of a file. */
const has = (name: string, code: string): boolean => new RegExp(`(?<!\\w\\.)\\b${name}\\b(?!\\.ts)`).test(code)

/** An example as a test: it runs in a node, unless it defines a test itself. */
const testOf = ({ code, name }: ReturnType<typeof examplesIn>[number]): string => {
  if (code.startsWith("it.")) {
    return code.replace(/seeds: \d+/, "seeds: 2")
  }
  const body = code
    .replaceAll(/^import .*\n+/gm, "")
    .replaceAll(/^export /gm, "")
    // The last expression of an example is an effect to run.
    .replaceAll(/^(?=(program\.pipe|time\.run|Simulation\.run)\()/gm, "yield* ")
  const isGiven = (name: string) => !new RegExp(String.raw`const ${name}|\(${name}\) =>`).test(body) && has(name, body)
  const made = Array.from(body.matchAll(/^const (?:(\w+)|\{ (.*) \})/gm), ([, one, several]) => one ?? several)
  return [
    `it.live("${name}", () =>`,
    `  inNodes(${isGiven("node") || isGiven("peer") ? "(node)" : "()"} => Effect.gen(function* () {`,
    ...(isGiven("peer") ? ["const peer = node.peers[0]!"] : []),
    body,
    ...(made.length > 0 ? [`return { ${made.join(", ")} }`] : []),
    "  }))",
    ")"
  ].join("\n")
}

describe("the examples in comments", () => {
  it("are run as tests: npx vitest run workbench/test/exports -u regenerates them", () => {
    const tests = sourceFiles
      // Examples that need a server are covered by workbench/test/nats.
      .filter((file) => !file.startsWith("workbench/nats"))
      .flatMap(examplesIn)
      .map(testOf)
      .join("\n\n")
    const [values, types] = [Object.keys(context), ["Row", "SequentialObject"]].map((names) =>
      names.filter((name) => has(name, tests)).toSorted()
    )
    const names = [...values!, ...types!.map((name) => `type ${name}`)].join(", ")
    return expect(`import { ${names} } from "../support/exports/exampleContext.ts"\n\n${tests}\n`).toMatchFileSnapshot(
      "docExamples.generated.test.ts"
    )
  })
})
