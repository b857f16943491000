import { Console } from "effect"
import { Command } from "effect/cli"
import type { Challenge } from "../../../../src/challenges/Challenge.ts"
import { flagArguments } from "../../../plan/Challenges.ts"
import { challenges } from "../../../../src/challenges/registry.ts"
import * as Text from "../../../plan/Text.ts"

export const list = Command.make("list", {}, () => Console.log([...challenges.map(block), legend].join("\n"))).pipe(
  Command.withDescription("List the challenges, their strategies and their official flags")
)

const legend = `
* Acknowledged writes survive a crash of all nodes.
(hub-300 also runs with any other period in ms, such as hub-450.)
(Every strategy of challenge 3 also runs in 3b, 3c, 3d and 3e.)`

/** A challenge with its strategies and flags below it, in lines that fit a terminal of 80 columns. */
const block = ({ flags, id, strategies, title, workload }: Challenge): string => {
  const names = Object.entries(strategies).map(([name, { survivesCrash }]) => (survivesCrash ? `${name}*` : name))
  const official = ["-w", workload, ...flagArguments(flags)].join(" ")
  const lines = [names.join(", "), official].flatMap((text) => Text.wrapped(text, 76).split("\n"))
  return [`${id}  ${title}`, ...lines.map((line) => `    ${line}`)].join("\n")
}
