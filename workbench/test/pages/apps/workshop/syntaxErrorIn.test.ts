import { assert, describe, it } from "@effect/vitest"
import { tokenizer } from "acorn"
import { syntaxErrorIn } from "../../../../pages/apps/workshop/syntaxErrorIn.ts"
import { tasks } from "../../../../pages/apps/workshop/tasks.ts"
import * as ModuleSyntax from "../../../../world/guests/ModuleSyntax.ts"
import { handlerWith, nodeWith } from "../../../support/pages/apps/workshop/mistakes.ts"
import { nodeOf } from "../../../support/pages/programs.ts"

const solutions = [...new Set(Object.values(tasks).map(({ way }) => way))]

/** A program without one of its signs, for each of them, with the line of that sign. */
const without = (sign: string, code: string) =>
  [...tokenizer(code, ModuleSyntax.options)]
    .filter(({ type }) => type.label === sign)
    .map(({ end, loc, start }) => [loc.start.line, code.slice(0, start) + code.slice(end)])

describe("a syntax error", () => {
  it.each([
    ["a missing comma", handlerWith("const all = {\n  one: 1\n  two: 2\n}"), 5, /between “1” and “two” in line 6/],
    ["a missing value", handlerWith("const one =\nconst two = 2"), 4, /between “=” and “const”/],
    ["a word that begins a line wrongly", handlerWith("echo += ''\nelse echo = 1"), 5, /Unexpected “else”/],
    ["a wrong entry of a list", handlerWith("const all = [\n  1,\n  = 2\n]"), 6, /Unexpected “=”/],
    ["a bracket too many", nodeWith("if (node) {\n}\n}"), 5, /Unexpected “\}”/],
    [
      "a bracket too many without indentation",
      nodeWith("if (node) {\nnode.id\n}\n\n\nnode.id }"),
      8,
      /Unexpected “\}”/
    ],
    ["an unclosed call", handlerWith("console.error(String(echo)\necho += ''"), 4, /“\(” in this line is never/],
    ["an unclosed list", handlerWith("const all = [1, 2\necho += ''"), 4, /“\[” in this line is never/],
    ["an unclosed block below a long condition", handlerWith("if (echo &&\n    src) {\n}\nif (src) {"), 7, /“\{”/],
    ["an unclosed template", handlerWith("const text = `one\necho += ''"), 4, /Unterminated template/],
    ["an unclosed comment", handlerWith("/* one\necho += ''"), 4, /Unterminated comment/],
    ["an object without parentheses", nodeWith('node.on("a", () => { one: 1, two: 2 })'), 3, /Unexpected “:”/],
    ["a type of a variable", nodeWith("let count: number = 0"), 3, /belong to TypeScript/],
    ["an import in a function", handlerWith('import fs from "fs"'), 4, /only appear at the top level/],
    ["a mistake in CommonJS below a sloppy statement", 'require("x")\nwith (Math) {}\nconst = 1', 3, /Unexpected “=”/],
    ["a program that ends too early", "const one = 1 +\n\n", 1, /between “\+” and the end of the program/]
  ] as const)("has the line of %s", (_, code, line, message) => {
    const found = syntaxErrorIn(code)
    assert.match(found!.message, message)
    assert.strictEqual(found!.line, line)
  })

  const withTemplates = `${nodeOf("count-with-name")}\nconst help = \`one\n  two\`\nconsole.error(\`\${help}\`, 1)\nconsole.error(\`end\`)\n`

  it.each([...solutions.map(nodeOf), withTemplates])("has the line that lacks a “{” or a backtick: %#", (code) => {
    for (const [line, broken] of [...without("{", code), ...without("`", code)]) {
      const found = syntaxErrorIn(broken)
      assert.closeTo(found.line, line, 1, `${found.message}\n${broken.split("\n")[line - 1]}`)
    }
  })

  it.each(solutions)("has the line of a “}” too many in %s, and names that bracket", (name) => {
    const lines = nodeOf(name).split("\n")
    for (const [index, text] of lines.entries()) {
      const indent = text.slice(0, text.search(/\S/))
      const additions = [[`${text} }`], [text, `${indent}}`], [text, `${indent.slice(2)}}`]]
      for (const added of /^\s*(\/[/*]|\*|$)/.test(text) ? [] : additions) {
        const broken = lines.toSpliced(index, 1, ...added).join("\n")
        const { line, message } = syntaxErrorIn(broken)
        assert.closeTo(line, index + added.length, 1, `${message}\n${added.join("\n")}`)
        assert.match(message, /“\}”/, added.join("\n"))
        assert.notMatch(message, /never closed|is missing between/, added.join("\n"))
      }
    }
  })

  it.each(solutions)("has the line that opens a block of %s, whichever block loses its closing line", (name) => {
    const lines = nodeOf(name).split("\n")
    assert.isUndefined(syntaxErrorIn(lines.join("\n")))
    for (const [index, line] of lines.entries()) {
      if (/^ *\}\)?$/.test(line)) {
        const indent = line.search(/\S/)
        const opening = lines.findLastIndex((each, at) => at < index && each.search(/\S/) === indent)
        assert.strictEqual(syntaxErrorIn(lines.toSpliced(index, 1).join("\n"))?.line, opening + 1, `line ${index + 1}`)
      }
    }
  })
})
