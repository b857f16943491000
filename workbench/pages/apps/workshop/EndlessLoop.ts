/**
 * Finds the line at which a program never ends its turn.
 *
 * An ordinary run has no code for that, so it is neither changed nor slowed. Once the page has stopped a run, the
 * same run is repeated with a program that counts the rounds of its loops and the calls of its functions.
 */
import type * as Acorn from "acorn"
import { ancestor } from "acorn-walk"
import { Result } from "effect"
import { MagicString } from "magic-string"
import * as BrowserScript from "../../../world/guests/BrowserScript.ts"
import type { Program } from "../../../world/guests/Guest.ts"
import * as ModuleSyntax from "../../../world/guests/ModuleSyntax.ts"

/** A loop that keeps running, or a function that keeps being called. */
export interface Suspect {
  readonly node: string
  readonly line: number
  readonly isLoop: boolean
}

/**
 * The program of these files, which reports what has been repeating for the longest time in its current turn. The
 * last report before the page stops it names the endless loop: a loop inside that one ends, and a loop around it rests.
 */
export const program = (
  files: Readonly<Record<string, string>>,
  onSuspect: (suspect: Suspect) => void,
  onCatch: (thrown: unknown) => void = () => {}
): Program => {
  let turn = { node: "", longestMillis: minMillis }
  const counter = (line: number, isLoop: boolean, minRounds = 0) => {
    let [counted, rounds, nextLook, beganMillis] = [turn, 0, 1, 0]
    return (): void => {
      if (counted !== turn) {
        ;[counted, rounds, nextLook] = [turn, 0, 1]
      }
      // Reading the clock in every round would slow a long but finite loop until the page stops it.
      if (++rounds >= nextLook) {
        nextLook = rounds * 1.125
        beganMillis = rounds === 1 ? performance.now() : beganMillis
        // An endless loop keeps calling functions too, and is the better explanation.
        const millis = (performance.now() - beganMillis) / (isLoop ? 1 : 2)
        if (rounds >= minRounds && millis > turn.longestMillis) {
          turn.longestMillis = millis
          onSuspect({ node: turn.node, line, isLoop })
        }
      }
    }
  }
  const functions: Array<() => void> = []
  const counters = {
    __entering: (line: number, minRounds: number) => counter(line, true, minRounds),
    __calling: (line: number) => (functions[line] ??= counter(line, false))()
  }
  const [main, source] = Object.entries(files)[0]!
  const start = BrowserScript.program({ ...files, [main]: withCounters(source) }, { provided: counters, onCatch })
  return (machine) =>
    start({
      ...machine,
      busy: () => {
        turn = { node: machine.id, longestMillis: minMillis }
        machine.busy()
      }
    })
}

/** Nothing that repeats for a shorter time is reported. */
const minMillis = 100

/** A loop over a collection ends by itself, however slow its rounds are, unless it has at least this many. */
const minRoundsOverCollection = 1000

const withCounters = (source: string): string => {
  const text = new MagicString(source)
  const wrap = ({ end, start }: Acorn.Node, before: string, after: string) =>
    void text.prependRight(start, before).appendLeft(end, after)
  const loop = (node: Acorn.Node & { readonly body: Acorn.Node }, _: unknown, around: ReadonlyArray<Acorn.Node>) => {
    wrap(node.body, "{__round();", "}")
    // A label has to stay directly before its loop.
    const first = around.findLastIndex((each) => each !== node && each.type !== "LabeledStatement") + 1
    const minRounds = node.type === "ForOfStatement" || node.type === "ForInStatement" ? minRoundsOverCollection : 0
    wrap(around[first]!, `{const __round = __entering(${node.loc!.start.line}, ${minRounds});`, "}")
  }
  ancestor(Result.getOrThrow(ModuleSyntax.parse(source)).tree, {
    WhileStatement: loop,
    DoWhileStatement: loop,
    ForStatement: loop,
    ForInStatement: loop,
    ForOfStatement: loop,
    Function: ({ body, loc }) => {
      const call = `__calling(${loc!.start.line})`
      if (body.type === "BlockStatement") {
        // A directive such as "use strict" has to stay first.
        const after = body.body.findLast((statement) => "directive" in statement)?.end ?? body.start + 1
        text.appendLeft(after, `;${call};`)
      } else {
        wrap(body, `(${call}, `, ")")
      }
    }
  })
  return text.toString()
}
