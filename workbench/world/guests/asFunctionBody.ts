/** Rewrites a module as the body of a function, in which every statement stays in its line. */
import type * as Acorn from "acorn"
import { ancestor, simple } from "acorn-walk"
import { MagicString } from "magic-string"
import { bindingsOf, declaredBy, nameOf, type Parsed, replace, variablesIn } from "./ModuleSyntax.ts"

/**
 * The body loads modules with `__require` and `__import`, exports to `__exports`, and has `import.meta` in `__meta`. It
 * passes each value that it throws, and the position of that statement, through `__throwing`, and a function
 * with each `typeof` of a variable through `__typeOf`. Each value that it catches passes through `__catching`, and each
 * callback of a method `catch` through `__handling`.
 */
export const asFunctionBody = (source: string, tree: Acorn.Program): string => {
  const text = new MagicString(source.replace(/^#!/, "//"))
  const hoisted = tree.body.flatMap((statement, index) => rewrite(text, statement, `__import${index}`))
  simple(tree, {
    ImportExpression: ({ start }) => void text.update(start, start + "import".length, "__import"),
    MetaProperty: (node) => (node.meta.name === "import" ? replace(text, node, "__meta") : undefined),
    UnaryExpression: ({ argument, end, operator, start }) =>
      void (
        operator === "typeof" &&
        argument.type === "Identifier" &&
        text.prependRight(start, " __typeOf(() => ").appendLeft(end, ")")
      ),
    ThrowStatement: ({ argument: { end, start }, loc }) =>
      void text
        .prependRight(start, " __throwing((")
        .appendLeft(end, `), "${loc!.start.line}:${loc!.start.column + 1}")`),
    TryStatement: ({ block: { end, start }, handler }) =>
      void (
        handler && text.prependRight(start, "{try ").appendLeft(end, " catch (__error) {throw __catching(__error)}}")
      ),
    CallExpression: ({ arguments: [first], callee }) => {
      const isCatch = callee.type === "MemberExpression" && !callee.computed && nameOfProperty(callee) === "catch"
      if (isCatch && first !== undefined && first.type !== "SpreadElement") {
        text.prependRight(first.start, "__handling((").appendLeft(first.end, "))")
      }
    }
  })
  return `${hoisted.join("")}${text.toString()}`
}

const nameOfProperty = ({ property }: Acorn.MemberExpression): string | undefined =>
  property.type === "Identifier" ? property.name : undefined

/** The variables that a file assigns outside strict mode, where an assignment creates a global if it has to. */
export const createdBy = ({ isCommonJs, tree }: Parsed): ReadonlySet<string> => {
  const names: Array<string> = []
  const note = ({ left }: { readonly left: Acorn.AnyNode }, _: unknown, around: ReadonlyArray<Acorn.AnyNode>) =>
    void (isCommonJs && !around.some(isStrict) && names.push(...variablesIn(left)))
  ancestor(tree, { AssignmentExpression: note, ForInStatement: note, ForOfStatement: note })
  return new Set(names)
}

const isStrict = (node: Acorn.AnyNode): boolean =>
  node.type === "ClassBody" ||
  ((node.type === "Program" || node.type === "BlockStatement") &&
    node.body.some((statement) => "directive" in statement && statement.directive === "use strict"))

/** Rewrites an import or an export. Returns the statements that have to run before all others. */
const rewrite = (text: MagicString, node: Acorn.Program["body"][number], loader: string): ReadonlyArray<string> => {
  const loaded = `${loader}()`
  if ("source" in node && node.source) {
    // The error for a missing module gets the line of this function. Safari would omit the frame of a tail call.
    replace(text, node, `function ${loader}() { const loaded = __require(${node.source.raw}); return loaded }`)
  }
  switch (node.type) {
    case "ImportDeclaration":
      return [`${loaded};`, bindingsOf(node, loaded)]
    case "ExportAllDeclaration":
      return [node.exported ? exporting(nameOf(node.exported), loaded) : `Object.assign(__exports, ${loaded});`]
    case "ExportNamedDeclaration":
      if (!node.source) {
        replace(text, { start: node.start, end: node.declaration?.start ?? node.end }, ";")
      }
      return [
        ...declaredBy(node).map((name) => exporting(name, name)),
        ...node.specifiers.map(({ exported, local }) =>
          exporting(nameOf(exported), node.source ? `${loaded}[${JSON.stringify(nameOf(local))}]` : nameOf(local)!)
        )
      ]
    case "ExportDefaultDeclaration": {
      const names = declaredBy(node)
      const end = text.original.indexOf("default", node.start) + "default".length
      replace(text, { start: node.start, end }, names.length > 0 ? ";" : "__exports.default =")
      text.appendRight(node.end, ";")
      return names.map((name) => exporting("default", name))
    }
    default:
      return []
  }
}

/** Exports are getters, since a module may export a name before declaring it. */
const exporting = (name: string | undefined, value: string): string =>
  `Object.defineProperty(__exports, ${JSON.stringify(name)}, { enumerable: true, get: () => ${value} });`
