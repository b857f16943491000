/** Reads the facts of an explanation back into data, so that tests of their truth do not depend on their wording. */

/** A number of messages with one fate. `steps` are indexes, and `isWhole` says that they show all these messages. */
export interface Count {
  readonly fate: string
  readonly count: number
  readonly steps: ReadonlyArray<number>
  readonly isWhole: boolean
}

const value = String.raw`the value (?<value>\d+)(?: of key (?<key>\d+))?`

const patterns = {
  unaware: /^(?<node>n\d+) cannot have known of (?<steps>steps? [^.]*) when it answered\./,
  absent: new RegExp(String.raw`^No message with ${value} had reached (?<node>n\d+) when it answered\.`),
  erased:
    /^(?:(?<node>n\d+) can have known of .* only from a disk:|No message with .* after) a restart .*\((?<steps>.*)\)\.$/,
  arrived: new RegExp(String.raw`^Of the messages with ${value} that were sent to (?<node>n\d+) before it answered,`),
  reached: /^Of the messages that (?<src>n\d+) sent to (?<node>n\d+) between (?<steps>.*) and the answer of/,
  repeated: /^(?<node>n\d+) received the same request from (?<src>n\d+) twice \((?<steps>.*)\)\. The second was sent/,
  overlap: /^Two requests overlap on (?<node>n\d+): (?<steps>step \d+ arrives before step \d+) is answered\.$/,
  unanswered: /^(?<node>n\d+) never answered the \w+ of (?<steps>step \d+)/
}

const indexesIn = (text = "") => Array.from(text.matchAll(/\d+/g), ([number]) => Number(number) - 1)

export const claimOf = (fact: string) => {
  const [kind, pattern] = Object.entries(patterns).find(([, each]) => each.test(fact)) ?? []
  if (pattern === undefined) {
    throw new Error(`an unknown fact: ${fact}`)
  }
  const { key, node, src, steps, value } = pattern.exec(fact)!.groups!
  const counts = Array.from(
    fact.matchAll(/ (\d+) (?:was |were |had )?(arrived|lost|not arrived)(?: yet)?(?: \((.*?)\))?/g),
    ([, count, fate, cited]): Count => ({
      fate: fate!,
      count: Number(count),
      steps: indexesIn(cited),
      isWhole: cited !== undefined && !cited.includes("others")
    })
  )
  const isOver = fact.includes("none followed")
  return {
    kind: kind as keyof typeof patterns,
    node,
    src,
    key,
    value: Number(value),
    steps: indexesIn(steps),
    counts,
    isOver
  }
}
