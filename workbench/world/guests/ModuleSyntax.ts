/** Parses a file of JavaScript, and helps to rewrite its imports and exports without moving a line. */
import * as Acorn from "acorn"
import { simple } from "acorn-walk"
import { Result } from "effect"
import type { MagicString } from "magic-string"

export interface Parsed {
  readonly tree: Acorn.Program
  /** Whether the file uses `require` or `exports`, and nothing that only a module may use. */
  readonly isCommonJs: boolean
}

/** Acorn's error. `pos` is an index into the source. */
export interface SyntaxProblem extends SyntaxError {
  readonly pos: number
}

export const options = { ecmaVersion: "latest", sourceType: "module", locations: true } as const

/** Parses a file as CommonJS if it is written that way, and otherwise as a module. */
export const parse = (source: string): Result.Result<Parsed, SyntaxProblem> => {
  const parseAs = (sourceType: "commonjs" | "module") =>
    Result.try({ try: () => Acorn.parse(source, { ...options, sourceType }), catch: (error) => error as SyntaxProblem })
  const script = parseAs("commonjs")
  if (Result.isSuccess(script) && (requiresIn(script.success).length > 0 || usesExports(script.success))) {
    return Result.succeed({ tree: script.success, isCommonJs: true })
  }
  return Result.mapBoth(parseAs("module"), {
    onSuccess: (tree) => ({ tree, isCommonJs: false }),
    // The attempt that got further is the one that suits the file.
    onFailure: (problem) => (Result.isFailure(script) && script.failure.pos > problem.pos ? script.failure : problem)
  })
}

/** The calls of `require`, unless the file declares a function of that name. */
export const requiresIn = (tree: Acorn.Program): ReadonlyArray<Acorn.CallExpression> => {
  const calls: Array<Acorn.CallExpression> = []
  simple(tree, { CallExpression: (call) => void (nameOf(call.callee) === "require" && calls.push(call)) })
  return tree.body.flatMap(declaredBy).includes("require") ? [] : calls
}

const usesExports = (tree: Acorn.Program): boolean => {
  let isUsed = false
  simple(tree, {
    MemberExpression: ({ object, property }) =>
      void (isUsed ||= nameOf(object) === "exports" || (nameOf(object) === "module" && nameOf(property) === "exports"))
  })
  return isUsed
}

/** The name of an identifier, or the text of a literal. Undefined for any other node. */
export const nameOf = (node: Acorn.AnyNode | null | undefined): string | undefined =>
  node?.type === "Identifier" ? node.name : node?.type === "Literal" ? String(node.value) : undefined

/** The text of a string that is written out. Undefined for any other node. */
export const textOf = (node: Acorn.AnyNode | null | undefined): string | undefined =>
  node?.type === "TemplateLiteral" && node.expressions.length === 0
    ? node.quasis[0]!.value.raw
    : node?.type === "Literal"
      ? nameOf(node)
      : undefined

/** The file beside a module that an import names. */
export const fileOf = (specifier: string): string => specifier.replace(/^\.\//, "")

/** The statements that declare the variables of an import. `loaded` is an expression for the imported module. */
export const bindingsOf = ({ specifiers }: Acorn.ImportDeclaration, loaded: string): string => {
  const fields: Array<string> = []
  const statements: Array<string> = []
  for (const specifier of specifiers) {
    const { name } = specifier.local
    if (specifier.type === "ImportNamespaceSpecifier") {
      statements.push(`const ${name} = ${loaded};`)
    } else if (specifier.type === "ImportDefaultSpecifier" || nameOf(specifier.imported) === "default") {
      statements.push(`const ${name} = ${loaded}.default ?? ${loaded};`)
    } else {
      const imported = nameOf(specifier.imported)
      fields.push(imported === name ? name : `${JSON.stringify(imported)}: ${name}`)
    }
  }
  return [...statements, ...(fields.length > 0 ? [`const { ${fields.join(", ")} } = ${loaded};`] : [])].join(" ")
}

/** The variables that a statement declares at the top of a module. */
export const declaredBy = (node: Acorn.AnyNode | null | undefined): ReadonlyArray<string> => {
  switch (node?.type) {
    case "ImportDeclaration":
      return node.specifiers.map(({ local }) => local.name)
    case "ExportNamedDeclaration":
    case "ExportDefaultDeclaration":
      return declaredBy(node.declaration)
    case "FunctionDeclaration":
    case "ClassDeclaration":
      return node.id ? [node.id.name] : []
    case "VariableDeclaration":
      return node.declarations.flatMap(({ id }) => variablesIn(id))
    default:
      return []
  }
}

/** The variables that a pattern declares or assigns. */
export const variablesIn = (pattern: Acorn.AnyNode | null): ReadonlyArray<string> => {
  switch (pattern?.type) {
    case "Identifier":
      return [pattern.name]
    case "ObjectPattern":
      return pattern.properties.flatMap((field) => variablesIn(field.type === "Property" ? field.value : field))
    case "ArrayPattern":
      return pattern.elements.flatMap(variablesIn)
    case "AssignmentPattern":
      return variablesIn(pattern.left)
    case "RestElement":
      return variablesIn(pattern.argument)
    default:
      return []
  }
}

/** Replaces a part of a file, and keeps the line breaks of that part. */
export const replace = (text: MagicString, { end, start }: Pick<Acorn.Node, "start" | "end">, code: string): void =>
  void text.update(start, end, code + text.original.slice(start, end).replaceAll(/[^\n]/g, ""))
