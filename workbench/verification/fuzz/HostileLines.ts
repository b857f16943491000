/** Lines that no node should be sent: garbage, messages that are changed at random, and forged ones of other nodes. */
import type { Random } from "effect"
import * as Draw from "../../world/time/Draw.ts"

/** Changes a message, valid or not, into a line that is probably no valid request. It keeps no `msg_id` in use. */
export const draw = (random: Random.Random, message: object): string => {
  const text = JSON.stringify(message)
  const at = Draw.integerBelow(random, text.length)
  switch (Draw.integerBelow(random, 9)) {
    case 0:
      return text.slice(0, at)
    case 1:
      return (
        text.slice(0, at) +
        Draw.pick(random, ["\0", "\u001b[2J", "\\", `"`, "}", "{", "\ud800", "😀", "]"]) +
        text.slice(at)
      )
    case 2:
      return Draw.pick(random, [
        "",
        " ",
        "null",
        "[]",
        "{}",
        `""`,
        "0",
        "x".repeat(10_000),
        `{"src":1}`,
        "\u0000\u0001"
      ])
    case 3:
      return text.replace(/"(src|dest|body|type)":/, `"$1x":`)
    default:
      return replaceOne(text, random)
  }
}

/** Unexpected values that replace expected ones. `JSON.parse` accepts all of them. */
const surprises: ReadonlyArray<string> = [
  "null",
  "-1",
  "1.5",
  "1e308",
  "1e999",
  "9007199254740993",
  "-0",
  `""`,
  `"__proto__"`,
  `"\\ud800"`,
  "[]",
  "{}",
  `{"__proto__":{"type":1}}`,
  `{"constructor":null,"toString":1}`,
  "[".repeat(20_000) + "]".repeat(20_000),
  `{"a":`.repeat(900) + "1" + "}".repeat(900),
  JSON.stringify("x".repeat(100_000)),
  `[${"0,".repeat(10_000)}0]`
]

/** Puts a surprise in the place of a number, a string or an empty list. */
const replaceOne = (text: string, random: Random.Random): string => {
  const places = [...text.matchAll(/(?<=[:,[])(?:-?\d+(?:\.\d+)?|"[^"]*"(?!:)|\[\]|null|true)/g)]
  if (places.length === 0) {
    return text
  }
  const { 0: old, index } = Draw.pick(random, places)
  return text.slice(0, index) + Draw.pick(random, surprises) + text.slice(index + old.length)
}
