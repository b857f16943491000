import { type AnyNode, parse } from "acorn"
import { ancestor } from "acorn-walk"
import { MagicString } from "magic-string"

/**
 * Puts each function expression of a module in parentheses, which makes V8 compile it together with the module. Node's
 * compile cache has only such functions. Compiling the others at their first call would take a quarter of every start.
 */
export const compiledEagerly = (code: string): string => {
  const text = new MagicString(code)
  const wrap = ({ end, start }: AnyNode, _state: unknown, ancestors: ReadonlyArray<AnyNode>): void => {
    if (!isMethod(ancestors.at(-2)!)) {
      text.prependRight(start, "(").appendLeft(end, ")")
    }
  }
  ancestor(parse(code, { ecmaVersion: "latest", sourceType: "module" }), {
    ArrowFunctionExpression: wrap,
    FunctionExpression: wrap
  })
  return text.toString()
}

const isMethod = (node: AnyNode): boolean =>
  node.type === "MethodDefinition" || (node.type === "Property" && (node.method || node.kind !== "init"))
