/** Makes one file of a program and its library, which runs under Node and needs no other file. */
import type * as Acorn from "acorn"
import { simple } from "acorn-walk"
import { Result } from "effect"
import { MagicString } from "magic-string"
import * as ModuleSyntax from "../../../world/guests/ModuleSyntax.ts"

const { bindingsOf, declaredBy, fileOf, nameOf, replace } = ModuleSyntax

const libraryName = "maelstrom.mjs"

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
  /** The other modules that a file without `require` has to import, with their variables. */
  const imports = new Map<string, string>()
  let isUsed = false
  const loaded = (specifier: string): string => {
    if (fileOf(specifier) === libraryName) {
      isUsed = true
      return `${loader}()`
    }
    if (isCommonJs) {
      return `require(${JSON.stringify(specifier)})`
    }
    imports.set(specifier, unused(`imported_${specifier.replaceAll(/\W/g, "_")}`))
    return imports.get(specifier)!
  }

  const hoisted = tree.body.flatMap((node, index) => {
    if (!("source" in node && isLibrary(node.source))) {
      return []
    }
    // Without a semicolon, the statements on both sides of the import could become one statement.
    const before = tree.body[index - 1]
    replace(text, node, before === undefined || before.type === "ImportDeclaration" ? "" : ";")
    return node.type === "ImportDeclaration" ? bindingsOf(node, loaded(libraryName)) : []
  })
  let firstTemplate = source.length
  simple(tree, {
    ImportExpression: (node) =>
      isLibrary(node.source) ? replace(text, node, `Promise.resolve(${loaded(libraryName)})`) : undefined,
    CallExpression: (node) => {
      const specifier = nameOf(node.callee) === "require" ? specifierIn(node.arguments[0]) : undefined
      return specifier === undefined || declaresRequire(tree) ? undefined : replace(text, node, loaded(specifier))
    },
    TemplateLiteral: ({ start }) => void (firstTemplate = Math.min(firstTemplate, start))
  })

  // An empty line in a template is part of a text.
  const [head, tail] = [text.slice(0, firstTemplate), text.slice(firstTemplate)]
  const ending = isUsed ? asFunction(library, loader, tree.body.flatMap(declaredBy), loaded) : ""
  return [
    hoisted.join(" "),
    needsLine ? head.replace(/^[ \t]*\n/m, "") : head,
    tail,
    ending,
    ...Array.from(imports, ([specifier, name]) => `\nimport ${name} from ${JSON.stringify(specifier)}\n`)
  ].join("")
}

/** The name of a module, if it is written out. */
const specifierIn = (node: Acorn.AnyNode | null | undefined): string | undefined =>
  node?.type === "TemplateLiteral" && node.expressions.length === 0
    ? node.quasis[0]!.value.raw
    : node?.type === "Literal"
      ? nameOf(node)
      : undefined

const isLibrary = (node: Acorn.AnyNode | null | undefined): boolean => fileOf(specifierIn(node) ?? "") === libraryName

const declaresRequire = ({ body }: Acorn.Program): boolean => body.flatMap(declaredBy).includes("require")

/** The library as a function that returns its exports. The `taken` names of the program must not hide its globals. */
const asFunction = (
  library: string,
  loader: string,
  taken: ReadonlyArray<string>,
  loaded: (specifier: string) => string
): string => {
  const { tree } = Result.getOrThrow(ModuleSyntax.parse(library))
  const text = new MagicString(library)
  const exported = tree.body.flatMap((node) => {
    if (node.type === "ImportDeclaration") {
      replace(text, node, bindingsOf(node, loaded(nameOf(node.source)!)))
    } else if (node.type === "ExportNamedDeclaration") {
      text.remove(node.start, node.declaration!.start)
      return declaredBy(node)
    }
    return []
  })
  const hidden = globalsIn(tree).filter((name) => taken.includes(name))
  text.prepend(hidden.length === 0 ? "" : `const { ${hidden.join(", ")} } = globalThis\n`)
  text.append(`return { ${exported.join(", ")} }\n`)
  return `\n\n// The library ${libraryName}, so that this file needs no other file.
function ${loader}() {
  return (${loader}.exports ??= (() => {
${text.toString().replaceAll(/^(?=.)/gm, "    ")}  })())
}
`
}

/** The names that a module uses, and declares nowhere. */
const globalsIn = (tree: Acorn.Program): ReadonlyArray<string> => {
  const used = new Set<string>()
  const declared = new Set(tree.body.flatMap(declaredBy))
  simple(tree, {
    Identifier: ({ name }) => void used.add(name),
    Pattern: (pattern) => void (pattern.type === "Identifier" && declared.add(pattern.name))
  })
  return [...used].filter((name) => !declared.has(name))
}
