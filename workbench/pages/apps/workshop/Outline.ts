/** What the syntax tree of a program proves about its use of the library's `Node`. */
import type * as Acorn from "acorn"
import { ancestor, findNodeAt, fullAncestor, simple } from "acorn-walk"
import { Result } from "effect"
import * as ModuleSyntax from "../../../world/guests/ModuleSyntax.ts"

export interface Outline {
  /** The function for each type of request. Undefined if the tree does not show all types. */
  readonly handlers?: ReadonlyMap<string, Acorn.AnyNode | undefined>
  readonly lacksRun?: boolean
  /** The line that keeps `node.id` or `node.ids` in a variable for good, before `init` can have set them. */
  readonly earlyRead?: number | undefined
}

/** The outline is empty for a program that does not import `Node`, or that makes none. */
export const make = (code: string): Outline => {
  const tree = Result.getOrUndefined(ModuleSyntax.parse(code))?.tree
  const variables = tree?.body.flatMap((each) => (each.type === "VariableDeclaration" ? each.declarations : [])) ?? []
  const isImported =
    tree?.body.some((each) => each.type === "ImportDeclaration" && declaredBy(each).includes("Node")) ||
    variables.some(({ id }) => keysOf(id).includes("Node"))
  if (tree === undefined || !isImported || !hasNewNode(tree)) {
    return {}
  }
  const registrations = usesOf(tree, "on").map(({ call }) => call?.arguments ?? [])
  const handlers = new Map(registrations.map(([type, handler]) => [ModuleSyntax.textOf(type), handler]))
  const name = nameOf(variables.find(({ init }) => isNewNode(init))?.id)
  const earlyRead = variables.find(
    (each) => name !== undefined && readsNames(each, name) && isForGood(each, tree, name)
  )
  return {
    ...(!handlers.has(undefined) && { handlers: handlers as ReadonlyMap<string, Acorn.AnyNode | undefined> }),
    lacksRun: usesOf(tree, "run").every(({ isStatement }) => isStatement),
    earlyRead: earlyRead?.init?.loc!.start.line
  }
}

/** Whether a handler takes the fields of the body from its only parameter, which is the sender. */
export const takesSenderForBody = (handler: Acorn.AnyNode | undefined): boolean => {
  const [only, second] = isFunction(handler) ? handler.params : []
  let isRead = only?.type === "ObjectPattern"
  if (only?.type === "Identifier") {
    simple(handler!, { MemberExpression: ({ object }) => void (isRead ||= nameOf(object) === only.name) })
  }
  return isRead && second === undefined
}

/** Whether a handler has braces around its statements, and no `return` with a value. */
export const returnsNothing = (handler: Acorn.AnyNode | undefined): boolean =>
  isFunction(handler) &&
  handler.body.type === "BlockStatement" &&
  !evaluated(handler.body).some((part) => part.type === "ReturnStatement" && part.argument)

const { declaredBy, nameOf, variablesIn } = ModuleSyntax

const isNewNode = (part: Acorn.AnyNode | null | undefined): boolean =>
  part?.type === "NewExpression" && nameOf(part.callee) === "Node"

const hasNewNode = (tree: Acorn.Program): boolean =>
  findNodeAt(tree, undefined, undefined, (_, part) => isNewNode(part as Acorn.AnyNode)) !== undefined

/** Every place that takes a member of this name from any object, with the call if the member is called there. */
const usesOf = (tree: Acorn.Program, name: string) => {
  const uses: Array<{ readonly call?: Acorn.CallExpression; readonly isStatement?: boolean }> = []
  ancestor(tree, {
    MemberExpression: (member, _, around) => {
      const parent = around.at(-2) as Acorn.AnyNode
      if (nameOf(member.property) === name) {
        const isCalled = parent.type === "CallExpression" && parent.callee === member
        uses.push(isCalled ? { call: parent } : { isStatement: parent.type === "ExpressionStatement" })
      }
    },
    ObjectPattern: (pattern) => void (keysOf(pattern).includes(name) && uses.push({}))
  })
  return uses
}

const keysOf = (pattern: Acorn.Pattern): ReadonlyArray<string | undefined> =>
  pattern.type === "ObjectPattern" ? pattern.properties.map((each) => nameOf("key" in each ? each.key : null)) : []

/** Whether the initial value of a variable has the name of the `node`, or the names of all nodes. */
const readsNames = ({ id, init }: Acorn.VariableDeclarator, node: string | undefined): boolean => {
  const members = (init ? evaluated(init) : []).map((part) => memberOf(node, part))
  return [...members, ...(nameOf(init) === node ? keysOf(id) : [])].some((name) => name === "id" || name === "ids")
}

/** The name of the member that an expression takes from the variable `object`, if it takes one. */
const memberOf = (object: string | undefined, part: Acorn.AnyNode): string | undefined =>
  part.type === "MemberExpression" && nameOf(part.object) === object ? nameOf(part.property) : undefined

/**
 * Whether a variable gets its value before the program first waits, and that value is never replaced. An operator such
 * as `+=` builds on the early value. So does an assignment to a member, unless it may fill in the names of the nodes.
 */
const isForGood = (variable: Acorn.VariableDeclarator, tree: Acorn.Program, node: string | undefined): boolean => {
  const assigned: Array<string> = []
  const readsIds = (part: Acorn.AnyNode): boolean =>
    isFunction(part) && evaluated(part.body).some((each) => memberOf(node, each) === "ids")
  ancestor(tree, {
    AssignmentExpression: ({ left, operator, right }, _, around) => {
      const mayFillIn = memberOf(node, right) === "id" || (around as Array<Acorn.AnyNode>).some(readsIds)
      if (["=", "??=", "||="].includes(operator)) {
        assigned.push(...variablesIn(left.type === "MemberExpression" && mayFillIn ? left.object : left))
      }
    }
  })
  return (
    !variablesIn(variable.id).some((name) => assigned.includes(name)) &&
    !evaluated(tree).some(({ start, type }) => type === "AwaitExpression" && start < variable.end)
  )
}

/** The parts of a tree that run when that tree does: all but those in its functions and classes. */
const evaluated = (tree: Acorn.Node): ReadonlyArray<Acorn.AnyNode> => {
  const parts: Array<Acorn.AnyNode> = []
  fullAncestor(tree, (part, _, around) => {
    if (!around.some((each) => isFunction(each) || each.type === "ClassBody")) {
      parts.push(part)
    }
  })
  return parts
}

const isFunction = (node: Acorn.AnyNode | undefined) =>
  node?.type === "ArrowFunctionExpression" ||
  node?.type === "FunctionExpression" ||
  node?.type === "FunctionDeclaration"
