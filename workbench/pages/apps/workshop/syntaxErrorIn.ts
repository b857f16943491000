/**
 * Explains the syntax error of a program. A parser stops at the first word that cannot follow, which is below the
 * mistake if a bracket or the end of a line is missing.
 */
import { javascriptLanguage } from "@codemirror/lang-javascript"
import { getLineInfo, type Token, tokenizer } from "acorn"
import { Result } from "effect"
import * as ModuleSyntax from "../../../world/guests/ModuleSyntax.ts"

/** The syntax error of a program with its line, or undefined if the program has none. */
export const syntaxErrorIn = (code: string): { readonly message: string; readonly line: number } | undefined => {
  const problem = problemIn(code)
  if (problem === undefined) {
    return undefined
  }
  const lineAt = (position: number) => getLineInfo(code, position).line
  const line = lineAt(problem.pos)
  const said = problem.message.replace(/ \(\d+:\d+\)$/, "")
  const advice = advices.find(([pattern]) => pattern.test(said))?.[1]
  if (advice !== undefined) {
    return { message: advice, line }
  }
  if (isInType(code, problem.pos)) {
    return { message: "Types such as “: string” belong to TypeScript. The workshop runs JavaScript.", line }
  }
  const tokens = Result.getOrElse(
    Result.try(() => [...tokenizer(code, ModuleSyntax.options)]),
    () => []
  )
  const textOf = ({ end, start }: Token) => code.slice(start, end)
  const next = tokens.find(({ start }) => start >= problem.pos)
  const stop = next === undefined ? "the end of the program" : `“${textOf(next)}” in line ${line}`
  const open = unclosedIn(code, tokens)
  if (open !== undefined && open.start < problem.pos) {
    const message = `SyntaxError: The “${textOf(open)}” in this line is never closed. JavaScript notices that at ${stop}.`
    return { message, line: lineAt(open.start) }
  }
  if (said !== "Unexpected token" || tokens.length === 0) {
    return { message: `SyntaxError: ${said}`, line }
  }
  const last = tokens.findLast(({ start }) => start < problem.pos)
  // A statement that cannot end after its last word is unfinished. After a comma or a bracket, a list goes on below.
  const isUnfinished =
    last !== undefined &&
    (next === undefined || (lineAt(last.end) < line && !/^[,([{]$/.test(textOf(last)))) &&
    problemIn(`${code.slice(0, last.end)};`)?.pos === last.end
  return isUnfinished
    ? { message: `SyntaxError: Something is missing between “${textOf(last)}” and ${stop}.`, line: lineAt(last.end) }
    : { message: `SyntaxError: Unexpected ${next === undefined ? "end of the program" : `“${textOf(next)}”`}`, line }
}

const problemIn = (code: string): ModuleSyntax.SyntaxProblem | undefined =>
  Result.getOrUndefined(Result.flip(ModuleSyntax.parse(code)))

/** Replacements for the messages of Acorn that do not tell a beginner what to do. */
const advices: ReadonlyArray<readonly [RegExp, string]> = [
  [/'await' outside/, "await needs an async function, such as async (src, body) => { … }"],
  [/character '[“”„‘’]'/, `SyntaxError: Curly quotes do not make a text. Write straight ones: " or '.`],
  [/^Unsyntactic/, "SyntaxError: break and continue need a loop. In a function, such as that of forEach, use return."],
  [/^Shorthand property/, "SyntaxError: A field of an object takes a colon, and not “=”: { name: value }"]
]

/** Acorn knows no TypeScript, but the editor's parser recognises the annotation of a type. */
const isInType = (code: string, position: number): boolean =>
  javascriptLanguage.parser.parse(code).resolve(position, 1).parent?.name === "TypeAnnotation"

/** The opening bracket that has no partner, if the program has too few closing brackets of one kind. */
const unclosedIn = (code: string, tokens: ReadonlyArray<Token>): Token | undefined => {
  const lines = code.split("\n")
  const indentOf = (token: Token | undefined) => token && lines[token.loc!.start.line - 1]?.search(/\S/)
  for (const [opening, closing] of [
    [["{", "${"], "}"],
    [["["], "]"],
    [["("], ")"]
  ] as ReadonlyArray<readonly [ReadonlyArray<string>, string]>) {
    const open: Array<Token> = []
    /** The first bracket whose partner is indented like the bracket around it, and so was meant for that bracket. */
    let robbed: Token | undefined
    for (const token of tokens) {
      if (opening.includes(token.type.label)) {
        open.push(token)
      } else if (token.type.label === closing) {
        const inner = open.pop()
        robbed ??= indentOf(token) !== indentOf(inner) && indentOf(token) === indentOf(open.at(-1)) ? inner : undefined
      }
    }
    if (open.length > 0) {
      return robbed ?? open.at(-1)
    }
  }
  return undefined
}
