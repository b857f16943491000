import { assert, describe, it } from "@effect/vitest"
import type { Measurement } from "../../../../cli/commands/compare/Measurement.ts"
import * as Plane from "../../../../cli/commands/compare/Plane.ts"
import { publishedResults } from "../../../../plan/PublishedResults.ts"

const measurement = (strategy: string, messages: number, median: number, frontier = false): Measurement => ({
  challenge: "3d",
  strategy,
  seed: 0,
  verdict: "valid",
  messagesPerOperation: messages,
  charactersPerOperation: 100,
  latencyMillis: { kind: "stable", median, p99: median, maximum: median },
  availability: 1,
  within: [],
  frontier
})

const escaped = (text: string) => text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;")

/** The texts of a document in which every tag is closed by its own; throws if it is not well-formed. */
const textsOf = (xml: string): ReadonlyArray<string> => {
  const open: Array<string> = []
  const texts: Array<string> = []
  const token = /<!\[CDATA\[[^]*?\]\]>|<(\/?)([a-z:]+)((?:\s+[\w:-]+="[^"<]*")*)\s*(\/?)>|([^<]+)/giy
  while (token.lastIndex < xml.length) {
    const at = token.lastIndex
    const match = token.exec(xml)
    assert.isNotNull(match, `not well-formed at ${at}: ${xml.slice(at, at + 60)}`)
    const [, closing, name, , empty, text] = match!
    if (text !== undefined) {
      assert.notMatch(text, /&(?!(amp|lt|gt|quot|apos|#\d+);)/)
      if (open.at(-1) === "text") {
        texts.push(text)
      }
    } else if (closing === "/") {
      assert.strictEqual(name, open.pop())
    } else if (name !== undefined && empty !== "/") {
      open.push(name)
    }
  }
  assert.deepStrictEqual(open, [])
  return texts
}

/** The height of a label, and the side of it that faces its point. */
const anchorOf = (svg: string, name: string) => {
  const pattern = new RegExp(`text-anchor="(\\w+)"[^>]*translate\\([\\d.]+ ([\\d.]+)\\)"[^>]*>${name}<`)
  const [, side, y] = pattern.exec(svg)!
  return { side, y: Number(y) }
}

describe("Plane", () => {
  it("is a well-formed document that names every strategy and every published result", () => {
    const names = ["hub-450", "direct", "tree", "a <b> & c"]
    const published = publishedResults["3d"]!
    const svg = Plane.svg(
      "Challenge 3, seed 0",
      [
        measurement("hub-450", 0.9, 400, true),
        measurement("direct", 12, 90, true),
        measurement("tree", 12, 390),
        { ...measurement("a <b> & c", 30, 200), verdict: "invalid" }
      ],
      published,
      { "3d": { serverMessagesPerOperation: 30, medianLatencyMillis: 400, maximumLatencyMillis: 600 } }
    )
    assert.match(svg, /^<svg [^>]*xmlns="http:\/\/www\.w3\.org\/2000\/svg"/)
    const texts = textsOf(svg)
    assert.includeMembers([...texts], ["Challenge 3, seed 0", ...names.map(escaped)])
    for (const { design } of published) {
      assert.isTrue(
        texts.some((text) => text.startsWith(escaped(design))),
        design
      )
    }
    assert.includeMembers(
      [...texts],
      ["Pareto frontier", "valid", "not valid", "published, under Maelstrom", "limits of 3d"]
    )
    assert.include(svg, "stroke-dasharray")
  })

  it("keeps labels apart if many points coincide", () => {
    const names = Array.from({ length: 16 }, (_, index) => `node-${index}`)
    const svg = Plane.svg("any", [measurement("far", 1, 10), ...names.map((name) => measurement(name, 10, 50))], [], {})
    const anchors = names.map((name) => anchorOf(svg, name))
    for (const [index, one] of anchors.entries()) {
      const covered = anchors.slice(0, index).filter(({ side, y }) => side === one.side && Math.abs(y - one.y) < 11)
      assert.deepStrictEqual(covered, [], names[index])
    }
  })

  it.each([
    { left: [27.67, 450], right: [28.8, 439] },
    { left: [27.67, 439], right: [28.8, 450] }
  ])("labels two points that touch on their outer sides: $left and $right", ({ left, right }) => {
    const far = [measurement("cheap", 0.3, 1400), measurement("fast", 55, 83)]
    const pair = [measurement("left", ...left), measurement("right", ...right)]
    for (const points of [pair, pair.toReversed()]) {
      const svg = Plane.svg("any", [...far, ...points], [], {})
      assert.deepStrictEqual([anchorOf(svg, "left").side, anchorOf(svg, "right").side], ["end", "start"])
    }
  })

  it("draws points with zero messages or zero latency, and omits unmeasured points", () => {
    const svg = Plane.svg(
      "any",
      [
        measurement("silent", 0, 0, true),
        measurement("loud", 3, 0),
        { ...measurement("dead", 1, 1), latencyMillis: null }
      ],
      [],
      {}
    )
    const texts = textsOf(svg)
    assert.includeMembers([...texts], ["silent", "loud"])
    assert.notInclude(texts, "dead")
    assert.notMatch(svg, /NaN|Infinity/)
  })
})
