import { assert, describe, it } from "@effect/vitest"
import { Schema } from "effect"
import type { Shape } from "../../../checkers/elle/CycleProof.ts"
import { findCycle } from "../../../checkers/elle/Cycles.ts"
import { Relation } from "../../../checkers/elle/DependencyGraph.ts"
import * as Digraph from "../../../checkers/elle/Digraph.ts"
import { realtimeOrder, transactionHistory } from "../../../checkers/elle/Transaction.ts"
import { clientRuns, Steps } from "../../support/checkers/elle/clientRuns.ts"

const size = 6
const Vertex = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: size - 1 }))
const { ww, wr, rw, realtime } = Relation
const Edges = Schema.Array(Schema.Tuple([Vertex, Vertex, Schema.Literals([ww, wr, rw, rw, realtime])])).check(
  Schema.isMaxLength(12)
)

// The first relation given for an edge stays, and no edge leads from a vertex to itself.
const graphOf = (edges: typeof Edges.Type): Digraph.Digraph => {
  const list = new Digraph.EdgeList()
  const seen = new Set<string>()
  for (const [source, target, relation] of edges) {
    if (source !== target && !seen.has(`${source} ${target}`)) {
      seen.add(`${source} ${target}`)
      list.add(source, target, relation)
    }
  }
  return Digraph.make(size, list)
}

const vertices = Array.from({ length: size }, (_, vertex) => vertex)

const reachable = (graph: Digraph.Digraph, start: number): ReadonlySet<number> => {
  const reached = new Set([start])
  for (const vertex of reached) {
    for (const target of vertices.filter((other) => Digraph.relationsBetween(graph, vertex, other) !== 0)) {
      reached.add(target)
    }
  }
  return reached
}

// The relations along every simple cycle.
const simpleCycles = (graph: Digraph.Digraph): ReadonlyArray<ReadonlyArray<number>> => {
  const cycles: Array<ReadonlyArray<number>> = []
  const extend = (path: ReadonlyArray<number>) => {
    for (const next of vertices) {
      if (Digraph.relationsBetween(graph, path.at(-1)!, next) === 0) {
        continue
      }
      if (next === path[0]) {
        cycles.push(relationsAlong(graph, path))
      } else if (next > path[0]! && !path.includes(next)) {
        extend([...path, next])
      }
    }
  }
  for (const start of vertices) {
    extend([start])
  }
  return cycles
}

const relationsAlong = (graph: Digraph.Digraph, cycle: ReadonlyArray<number>): ReadonlyArray<number> =>
  cycle.map((vertex, index) => Digraph.relationsBetween(graph, vertex, cycle[(index + 1) % cycle.length]!))

const count = (relations: ReadonlyArray<number>, relation: number): number =>
  relations.filter((other) => other === relation).length

const hasAdjacent = (relations: ReadonlyArray<number>): boolean =>
  relations.some((relation, index) => relation === rw && relations.at(index - 1) === rw)

const hasShape: { readonly [shape in Shape]: (relations: ReadonlyArray<number>) => boolean } = {
  G0: (relations) => count(relations, ww) === relations.length,
  G1c: (relations) => count(relations, ww) + count(relations, wr) === relations.length,
  "G-single-item": (relations) => count(relations, rw) === 1 && count(relations, realtime) === 0,
  "G-nonadjacent-item": (relations) =>
    count(relations, rw) > 0 && !hasAdjacent(relations) && count(relations, realtime) === 0,
  "G2-item": (relations) => count(relations, rw) > 0 && count(relations, realtime) === 0
}

describe("strong components", () => {
  it.prop("keep the order of vertices if all edges lead forward", [Edges], ([edges]) => {
    const forward = edges.filter(([source, target]) => source < target)
    assert.deepStrictEqual([...Digraph.strongComponents(graphOf(forward)).componentOf], vertices.toReversed())
  })

  it.prop("group mutually reachable vertices, numbered in reverse topological order", [Edges], ([edges]) => {
    const graph = graphOf(edges)
    const { componentOf } = Digraph.strongComponents(graph)
    const reach = vertices.map((vertex) => reachable(graph, vertex))
    for (const left of vertices) {
      for (const right of vertices) {
        const together = reach[left]!.has(right) && reach[right]!.has(left)
        assert.strictEqual(componentOf[left] === componentOf[right], together)
        assert.isTrue(!reach[left]!.has(right) || componentOf[left]! >= componentOf[right]!)
      }
    }
  })

  it("are found along a path of a hundred thousand vertices", () => {
    const length = 100_000
    const edges = new Digraph.EdgeList()
    for (let vertex = 0; vertex < length; vertex++) {
      edges.add(vertex, (vertex + 1) % length, ww)
    }
    assert.deepStrictEqual(
      Digraph.cyclicComponents(Digraph.make(length, edges)).map((component) => component.length),
      [length]
    )
  })
})

describe("closing edges", () => {
  it.prop("are those whose source can be reached from their target", [Edges, Edges], ([edges, candidates]) => {
    const graph = graphOf(edges)
    const pairs = candidates.map(([source, target]) => ({ source, target }))
    assert.sameDeepMembers(
      [...Digraph.closingEdges(graph, pairs)],
      pairs.filter(({ source, target }) => reachable(graph, target).has(source))
    )
  })
})

describe("findCycle", () => {
  it.prop("finds a shortest cycle of a given shape if one exists", [Edges], ([edges]) => {
    const graph = graphOf(edges)
    const cycles = simpleCycles(graph)
    for (const shape of ["G0", "G1c", "G-single-item", "G2-item"] as const) {
      const lengths = cycles.filter(hasShape[shape]).map((relations) => relations.length)
      const found = findCycle(graph, shape, 0)
      assert.strictEqual(found?.length ?? Infinity, Math.min(...lengths), shape)
      assert.isTrue(found === undefined || hasShape[shape](relationsAlong(graph, found)), shape)
    }
  })

  it.prop("finds nonadjacent anti-dependencies if there is no worse cycle", [Edges], ([edges]) => {
    const graph = graphOf(edges)
    const cycles = simpleCycles(graph)
    const found = findCycle(graph, "G-nonadjacent-item", 0)
    assert.isTrue(found === undefined || hasShape["G-nonadjacent-item"](relationsAlong(graph, found)))
    if (!cycles.some(hasShape.G1c)) {
      const isThere = cycles.some(hasShape["G-nonadjacent-item"])
      assert.strictEqual(found !== undefined, isThere)
    }
  })

  it.prop("uses an additional order only if asked to", [Edges], ([edges]) => {
    const graph = graphOf(edges)
    const withoutRealtime = simpleCycles(graph).filter((relations) => count(relations, realtime) === 0)
    assert.strictEqual(findCycle(graph, "G1c", 0) !== undefined, withoutRealtime.some(hasShape.G1c))
    assert.strictEqual(
      findCycle(graph, "G1c", realtime) !== undefined,
      simpleCycles(graph).some((relations) => count(relations, rw) === 0)
    )
  })
})

describe("realtimeOrder", () => {
  it.prop("gives pairs whose transitive closure orders all non-overlapping transactions", [Steps], ([steps]) => {
    const { transactions } = transactionHistory(clientRuns(steps))
    const edges = new Digraph.EdgeList()
    for (const [first, second] of realtimeOrder(transactions)) {
      edges.add(first.index, second.index, realtime)
    }
    const graph = Digraph.make(transactions.length, edges)
    for (const first of transactions) {
      const reached = new Set([first.index])
      for (const index of reached) {
        for (let i = graph.offsets[index]!; i < graph.offsets[index + 1]!; i++) {
          reached.add(graph.targets[i]!)
        }
      }
      for (const second of transactions) {
        const precedes = first.status === "ok" && first.completion!.index < second.invocation.index
        assert.strictEqual(reached.has(second.index) && first !== second, precedes)
      }
    }
  })
})

const placeCount = 12
const Place = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: placeCount - 1 }))
const Moves = Schema.Array(Schema.Tuple([Place, Place])).check(Schema.isMaxLength(6))

describe("stretches", () => {
  it.prop("are exactly the cycles that their steps form with all forward steps", [Moves], ([steps]) => {
    const stretches = Digraph.stretches(
      placeCount,
      steps.map(([source, target]) => ({ source, target }))
    )
    const edges = new Digraph.EdgeList()
    for (const [source, target] of steps) {
      edges.add(source, target, 1)
    }
    for (let place = 1; place < placeCount; place++) {
      edges.add(place - 1, place, 1)
    }
    const places = Array.from({ length: placeCount }, (_, place) => place)
    const together = Map.groupBy(places, (place) => stretches[place])
    assert.deepStrictEqual(
      [...together.values()].filter((stretch) => stretch.length > 1),
      [...Digraph.cyclicComponents(Digraph.make(placeCount, edges))]
    )
  })
})
