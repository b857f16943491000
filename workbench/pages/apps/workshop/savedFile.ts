/** Makes one file of a program and its library, which runs under Node and needs no other file. */
import type * as Acorn from "acorn"
import { simple } from "acorn-walk"
import { Result } from "effect"
import { MagicString } from "magic-string"
import * as ModuleSyntax from "../../../world/guests/ModuleSyntax.ts"

const { bindingsOf, fileOf, replace, requiresIn, textOf } = ModuleSyntax

/** Node runs CommonJS only from a file with this ending. */
export const nameOfFile = (code: string): string =>
  Result.getOrUndefined(ModuleSyntax.parse(code))?.isCommonJs ? "node.cjs" : "node.mjs"

/** The library follows the program, so the program's lines keep their numbers. A syntax error is left to Node. */
export const savedFile = (code: string, library: string): string => {
  const source = code.replace(/^(#!.*\n)+/, "")
  const parsed = Result.getOrUndefined(ModuleSyntax.parse(source))
  return `#!/usr/bin/env node\n${parsed === undefined ? source : withLibrary(source, parsed, library, source === code)}`
}

/** With `needsLine`, the program gives up its first empty line for the line `#!`. */
const withLibrary = (source: string, parsed: ModuleSyntax.Parsed, library: string, needsLine: boolean): string => {
  const { isCommonJs, tree } = parsed
  const text = new MagicString(source)
  const unused = (name: string): string => (source.includes(name) ? unused(`${name}_`) : name)
  const loader = unused("loadMaelstrom")
  let isUsed = false
  const replaceLibrary = (node: Acorn.Node, code: string): void => {
    isUsed = true
    replace(text, node, code)
  }

  const hoisted = tree.body.flatMap((node, index) => {
    if (!("source" in node && isLibrary(node.source))) {
      return []
    }
    // Without a semicolon, the statements on both sides of the import could become one statement.
    replaceLibrary(node, index === 0 || tree.body[index - 1]!.type === "ImportDeclaration" ? "" : ";")
    return node.type === "ImportDeclaration" ? bindingsOf(node, `${loader}()`) : []
  })
  for (const call of requiresIn(tree)) {
    if (isLibrary(call.arguments[0])) {
      replaceLibrary(call, `${loader}()`)
    } else if (!isCommonJs) {
      replace(text, call.callee, "globalThis.process.getBuiltinModule")
    }
  }
  let firstTemplate = source.length
  simple(tree, {
    ImportExpression: (node) => void (isLibrary(node.source) && replaceLibrary(node, `Promise.resolve(${loader}())`)),
    TemplateLiteral: ({ start }) => void (firstTemplate = Math.min(firstTemplate, start))
  })

  // An empty line in a template is part of a text.
  const [head, tail] = [text.slice(0, firstTemplate), text.slice(firstTemplate)]
  const ending = isUsed ? asFunction(library, loader) : ""
  return [hoisted.join(" "), needsLine ? head.replace(/^[ \t]*\n/m, "") : head, tail, ending].join("")
}

const isLibrary = (node: Acorn.AnyNode | null | undefined): boolean => fileOf(textOf(node) ?? "") === "maelstrom.mjs"

/** The library as a function that returns its exports. It takes its globals anew, since the program may hide them. */
const asFunction = (library: string, loader: string): string => {
  const body = `const { Error, JSON, Map, Object, Promise, String, TypeError, clearTimeout, console, process, setTimeout } = globalThis
${library.replaceAll(/^import (.*) from (.*)/gm, "const $1 = process.getBuiltinModule($2)").replaceAll(/^export /gm, "")}
return { MaelstromError, Node }
`
  return `\n\n// The library maelstrom.mjs, so that this file needs no other file.
function ${loader}() {
  return (${loader}.exports ??= (() => {
${body.replaceAll(/^(?=.)/gm, "    ")}  })())
}
`
}
