import { assert, it } from "@effect/vitest"
import * as Plane from "../../../cli/commands/compare/Plane.ts"
import type { Evidence } from "../../../explain/Evidence.ts"
import * as Series from "../../../pages/data/Series.ts"
import { messages, overTime } from "../../../pages/files/svg.ts"
import * as TestOptions from "../../../run/TestOptions.ts"

/** A colour of a terminal, two more characters that XML forbids, and the end of a CDATA section. */
const text = "\u001b[31mred\u0000\uffff]]>"

const proof = {
  message: text,
  messages: [{ message: { id: 1, src: "n0", dest: text, body: { type: "tell", text } }, sent: 0, received: 1 }]
} as unknown as Evidence

it.each([
  ["messages", () => messages(text, proof)],
  ["operations", () => overTime(text, { ...TestOptions.defaults, history: [] }, Series.rates)],
  ["strategies", () => Plane.svg(text, [], [], {})]
])("the picture of %s shows the characters that XML forbids as escapes", (_, draw) => {
  const svg = draw()
  assert.include(svg, String.raw`\u001b[31mred\u0000\uffff`)
  assert.notInclude(svg, "uffff]]>")
  assert.notMatch(svg, /[^\P{Cc}\n\t]|\uffff/u)
})
