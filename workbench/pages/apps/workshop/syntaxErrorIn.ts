/**
 * Explains the syntax error of a program. A parser stops at the first word that cannot follow, which is below the
 * mistake if a bracket or the end of a line is missing.
 */
import { javascriptLanguage } from "@codemirror/lang-javascript"
import { getLineInfo, type Token, tokenizer } from "acorn"
import { Result } from "effect"
import * as ModuleSyntax from "../../../world/guests/ModuleSyntax.ts"

interface Mistake {
  readonly message: string
  readonly line: number
}

/** The syntax error of a program with its line, or undefined if the program has none. */
export const syntaxErrorIn = (code: string): Mistake | undefined => {
  const problem = problemIn(code)
  if (problem === undefined) {
    return undefined
  }
  const lineAt = (position: number) => getLineInfo(code, position).line
  const line = lineAt(problem.pos)
  const said = problem.message.replace(/ \(\d+:\d+\)$/, "")
  const unpaired = unpairedBacktickIn(code, line)
  if (unpaired !== undefined) {
    return { message: "SyntaxError: Unterminated template. A “`” is missing in this line.", line: unpaired }
  }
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
  const surplus = surplusIn(code, tokens, problem.pos)
  if (surplus !== undefined) {
    return surplus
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

/**
 * The line up to `last` in which one more backtick makes the program right. A parser takes all code up to the next
 * backtick for a text, and fails only behind that one.
 */
const unpairedBacktickIn = (code: string, last: number): number | undefined => {
  const lines = code.split("\n")
  const canBeMended = (text: string, index: number) =>
    Array.from({ length: Math.min(text.length + 1, maxPlaces) }, (_, at) => text.length - at).some(
      (at) => problemIn(lines.with(index, `${text.slice(0, at)}\`${text.slice(at)}`).join("\n")) === undefined
    )
  const index = isOdd(code) ? lines.slice(0, last).findIndex((text, at) => isOdd(text) && canBeMended(text, at)) : -1
  return index < 0 ? undefined : index + 1
}

const isOdd = (text: string): boolean => text.split("`").length % 2 === 0

/** Each place at which a backtick is tried costs a pass of the parser. */
const maxPlaces = 120

/**
 * Explains a “}” without a partner, if the program has too many of them. Two lines with the same indentation, and only
 * deeper lines between them, belong to one block. The mistake is at the first such lines that do not.
 */
const surplusIn = (code: string, tokens: ReadonlyArray<Token>, stop: number): Mistake | undefined => {
  const texts = code.split("\n")
  const lines: Array<Line> = []
  let depth = 0
  for (const { loc, start, type } of tokens) {
    const { column, line } = loc!.start
    depth -= Number(type.label === "}")
    if (column === texts[line - 1]!.search(/\S/)) {
      lines.push({ line, start, indent: column, depth })
    }
    depth += Number(type.label === "{" || type.label === "${")
  }
  if (depth >= 0) {
    return undefined
  }
  const closingUpTo = (last: number): Mistake | undefined => {
    const line = tokens.findLast(({ start, type }) => type.label === "}" && start <= last)?.loc!.start.line
    return line === undefined ? undefined : { message: "SyntaxError: Unexpected “}”, which has no “{”.", line }
  }
  for (const [index, second] of lines.entries()) {
    const at = lines.findLastIndex(({ indent }, before) => before < index && indent <= second.indent)
    const [first, body, below] = [lines[at], lines[at + 1], lines[index + 1]]
    if (first?.indent !== second.indent || first.depth === second.depth) {
      continue
    }
    // The parser may have met the “}” already. A block without indentation shows that indentation means nothing here.
    if ((code[stop] === "}" && stop < second.start) || (body === second && second.depth > first.depth)) {
      break
    }
    if (isStray(body, first) && texts[first.line - 1]!.trim() === "}") {
      return closingUpTo(first.start)
    }
    // The first line lacks its “{” if its body is in no block, and the second line ends that body.
    if (isStray(body, first) && !isStray(below, second) && !/^\s*[?.:&|+]/.test(texts[body!.line - 1]!)) {
      const message = `SyntaxError: The “}” in line ${second.line} has no “{”. Is its block meant to begin in this line?`
      return { message, line: first.line }
    }
    const outside = lines.slice(at + 1, index).find((each) => each.depth < Math.max(first.depth, body!.depth))
    return closingUpTo((outside ?? second).start)
  }
  return closingUpTo(stop)
}

/** A line with the position of its first word, its indentation, and the number of braces that are open there. */
type Line = Readonly<Record<"line" | "start" | "indent" | "depth", number>>

/** Whether a line is indented more than the line `above` it, although no block has begun. */
const isStray = (line: Line | undefined, above: Line): boolean =>
  line !== undefined && line.indent > above.indent && line.depth <= above.depth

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
