/**
 * Directed graphs in arrays: strong components, reachability, shortest paths and short cycles.
 *
 * The vertices are the numbers from 0 to `size - 1`, and each edge has a set of relations as a bit mask.
 *
 * Effect's `Graph` also has strong components and induced subgraphs. But the checker derives many subgraphs. With
 * 20,000 vertices and 200,000 edges, `Graph` took 640 ms to build and 331 ms to find the components. This module takes
 * 64 ms for both.
 */
import { Groups, IntList } from "../../data/IntList.ts"

/** A graph in compressed sparse row form: the edges of vertex v are at `offsets[v]` to `offsets[v + 1] - 1`. */
export interface Digraph {
  readonly size: number
  readonly offsets: Int32Array
  readonly targets: Int32Array
  readonly relations: Uint8Array
}

/** Edges in any order, to build a graph from. */
export class EdgeList {
  readonly sources = new IntList()
  readonly targets = new IntList()
  readonly relations = new IntList()

  /** Adds an edge, unless it has no relations. */
  add(source: number, target: number, relations = 1): void {
    if (relations !== 0) {
      this.sources.push(source)
      this.targets.push(target)
      this.relations.push(relations)
    }
  }
}

/** Builds a graph. Parallel edges become one edge with all their relations. */
export const make = (size: number, edges: EdgeList): Digraph => {
  const bySource = new Groups(size, edges.sources)
  const offsets = new Int32Array(size + 1)
  const targets = new Int32Array(edges.sources.length)
  const relations = new Uint8Array(edges.sources.length)
  // The index of the edge from the current source to each target. Entries below `first` belong to earlier sources.
  const indexOfEdge = new Int32Array(size).fill(-1)
  let count = 0
  for (let source = 0; source < size; source++) {
    const first = count
    offsets[source] = first
    for (const edge of bySource.of(source)) {
      const target = edges.targets.at(edge)
      if (indexOfEdge[target]! < first) {
        indexOfEdge[target] = count
        targets[count++] = target
      }
      relations[indexOfEdge[target]!]! |= edges.relations.at(edge)
    }
  }
  offsets[size] = count
  return { size, offsets, targets: targets.slice(0, count), relations: relations.slice(0, count) }
}

/** The subgraph of the given vertices. Its vertex i is `vertices[i]` of the original graph. */
export const induced = (graph: Digraph, vertices: ReadonlyArray<number>): Digraph => {
  const indexes = new Map(vertices.map((vertex, index) => [vertex, index]))
  const edges = new EdgeList()
  for (const [index, vertex] of vertices.entries()) {
    for (let i = graph.offsets[vertex]!; i < graph.offsets[vertex + 1]!; i++) {
      const target = indexes.get(graph.targets[i]!)
      if (target !== undefined) {
        edges.add(index, target, graph.relations[i]!)
      }
    }
  }
  return make(vertices.length, edges)
}

/** Replaces the relations of each edge, and drops the edges that have no relation left. */
export const mapRelations = (graph: Digraph, change: (relations: number) => number): Digraph => {
  const edges = new EdgeList()
  forEachEdge(graph, (source, target, relations) => edges.add(source, target, change(relations)))
  return make(graph.size, edges)
}

export const forEachEdge = (
  graph: Digraph,
  visit: (source: number, target: number, relations: number) => void
): void => {
  for (let source = 0; source < graph.size; source++) {
    for (let i = graph.offsets[source]!; i < graph.offsets[source + 1]!; i++) {
      visit(source, graph.targets[i]!, graph.relations[i]!)
    }
  }
}

/** The edges that have one of the relations in the mask. */
export const edgesOf = (graph: Digraph, mask = -1): ReadonlyArray<Edge> => {
  const edges: Array<Edge> = []
  forEachEdge(graph, (source, target, relations) => (relations & mask) !== 0 && edges.push({ source, target }))
  return edges
}

export const successors = ({ offsets, targets }: Digraph, vertex: number): Int32Array =>
  targets.subarray(offsets[vertex], offsets[vertex + 1])

/** The relations of an edge, or 0 if there is no such edge. */
export const relationsBetween = (graph: Digraph, source: number, target: number): number => {
  const index = successors(graph, source).indexOf(target)
  return index === -1 ? 0 : graph.relations[graph.offsets[source]! + index]!
}

/**
 * Finds the strongly connected component of each vertex: the set of vertices that can all reach each other. This takes
 * linear time (Tarjan, "Depth-First Search and Linear Graph Algorithms", 1972).
 *
 * Components are numbered from 0 such that edges between them lead to lower numbers. If edges lead to higher vertices,
 * as they do in time, the numbers decrease by one from each vertex to the next. A search within a short time
 * span then visits few components.
 */
export const strongComponents = ({ size, offsets, targets }: Digraph): { count: number; componentOf: Int32Array } => {
  const componentOf = new Int32Array(size).fill(-1)
  const order = new Int32Array(size).fill(-1)
  const low = new Int32Array(size)
  // The next edge to follow from each vertex on the path. It replaces the call stack of the recursive algorithm.
  const cursor = new Int32Array(size)
  const path: Array<number> = []
  const pending: Array<number> = []
  let visited = 0
  let count = 0
  let root = size - 1
  // This is a single loop because V8 leaves optimized code at each end of an inner loop.
  while (root >= 0 || path.length > 0) {
    if (path.length === 0) {
      if (order[root] === -1) {
        path.push(root)
      }
      root--
      continue
    }
    const vertex = path.at(-1)!
    if (order[vertex] === -1) {
      order[vertex] = low[vertex] = visited++
      cursor[vertex] = offsets[vertex]!
      pending.push(vertex)
    }
    if (cursor[vertex]! < offsets[vertex + 1]!) {
      const target = targets[cursor[vertex]!++]!
      if (order[target] === -1) {
        path.push(target)
      } else if (componentOf[target] === -1 && order[target]! < low[vertex]!) {
        low[vertex] = order[target]!
      }
      continue
    }
    path.pop()
    if (low[vertex] === order[vertex]) {
      while (componentOf[vertex] === -1) {
        componentOf[pending.pop()!] = count
      }
      count++
    }
    const parent = path.at(-1)
    if (parent !== undefined && low[vertex]! < low[parent]!) {
      low[parent] = low[vertex]!
    }
  }
  return { count, componentOf }
}

/** The components with at least two vertices, ordered by their lowest vertex. */
export const cyclicComponents = (graph: Digraph): ReadonlyArray<ReadonlyArray<number>> => {
  const { count, componentOf } = strongComponents(graph)
  const sizes = new Int32Array(count)
  componentOf.forEach((component) => sizes[component]!++)
  const cyclic = Array.from(componentOf.keys()).filter((vertex) => sizes[componentOf[vertex]!]! > 1)
  return [...Map.groupBy(cyclic, (vertex) => componentOf[vertex]).values()]
}

export interface Edge {
  readonly source: number
  readonly target: number
}

/**
 * Selects the edges that close a cycle, because their source can be reached from their target. The edges need not
 * belong to the graph.
 *
 * Components are numbered against the direction of edges, so one pass finds all components that can reach any of 32
 * goals. Paths lead to lower numbers, so the pass begins at the lowest goal and ends at the highest target.
 */
export const closingEdges = <E extends Edge>(graph: Digraph, edges: ReadonlyArray<E>): ReadonlyArray<E> => {
  const { count, componentOf } = strongComponents(graph)
  const vertices = new Groups(count, componentOf)
  const byGoal = [...Map.groupBy(edges, ({ source }) => componentOf[source]!)].toSorted(
    ([left], [right]) => left - right
  )
  const closing = new Set<E>()
  const reachable = new Int32Array(count)
  for (let batch = 0; batch < byGoal.length; batch += 32) {
    const goals = byGoal.slice(batch, batch + 32)
    const lowest = goals[0]![0]
    const highest = goals
      .flatMap(([, ofGoal]) => ofGoal)
      .reduce((max, { target }) => Math.max(max, componentOf[target]!), goals.at(-1)![0])
    reachable.fill(0, lowest, highest + 1)
    goals.forEach(([goal], bit) => (reachable[goal] = 1 << bit))
    for (let i = vertices.offsets[lowest]!; i < vertices.offsets[highest + 1]!; i++) {
      const vertex = vertices.members[i]!
      const component = componentOf[vertex]!
      for (let edge = graph.offsets[vertex]!; edge < graph.offsets[vertex + 1]!; edge++) {
        const next = componentOf[graph.targets[edge]!]!
        reachable[component]! |= next < lowest ? 0 : reachable[next]!
      }
    }
    for (const [bit, [goal, ofGoal]] of goals.entries()) {
      for (const edge of ofGoal) {
        const component = componentOf[edge.target]!
        if (component >= goal && (reachable[component]! & (1 << bit)) !== 0) {
          closing.add(edge)
        }
      }
    }
  }
  return edges.filter((edge) => closing.has(edge))
}

/** A short cycle, regardless of relations. */
export const plainCycle = (graph: Digraph): ReadonlyArray<number> | undefined => {
  const loop = edgesOf(graph).find(({ source, target }) => source === target)
  return loop === undefined ? shortest(shortCycles(graph)) : [loop.source]
}

export const shortest = (lists: ReadonlyArray<ReadonlyArray<number>>): ReadonlyArray<number> | undefined =>
  lists.toSorted((left, right) => left.length - right.length)[0]

/** A short cycle of each component with at least two vertices. */
const shortCycles = (graph: Digraph): ReadonlyArray<ReadonlyArray<number>> =>
  cyclicComponents(graph).map((component) => {
    const part = induced(graph, component)
    return shortestClosure(part, edgesOf(part))!.map((vertex) => component[vertex]!)
  })

/**
 * The shortest cycle that consists of one of the edges `closers` and a path in the graph. Every closer must have such a
 * path.
 */
export const shortestClosure = (
  graph: Digraph,
  closers: ReadonlyArray<Edge>,
  isAcceptable: (path: ReadonlyArray<number>) => boolean = () => true
): ReadonlyArray<number> | undefined => {
  const search = pathSearch(graph)
  let best: ReadonlyArray<number> | undefined
  for (const { source, target } of closers) {
    if (best?.length === 2 || search.effort() > maxEffort) {
      break
    }
    const path = search.shortest(target, source, best === undefined ? graph.size : best.length - 1)
    if (path !== undefined && isAcceptable(path)) {
      best = path
    }
  }
  return best
}

// The number of edges to visit in search of shorter cycles. This takes some tenths of a second.
const maxEffort = 10_000_000

/** Rotates a cycle so that it starts at its lowest vertex. */
export const fromLowest = (cycle: ReadonlyArray<number>): ReadonlyArray<number> => {
  const start = cycle.indexOf(cycle.reduce((lowest, vertex) => Math.min(lowest, vertex), Infinity))
  return [...cycle.slice(start), ...cycle.slice(0, start)]
}

/** The vertices of a shortest path from `start` to `goal`, or none if there is no path. */
export const shortestPath = (graph: Digraph, start: number, goal: number): ReadonlyArray<number> =>
  pathSearch(graph).shortest(start, goal, graph.size) ?? []

/** Breadth-first search that reuses its tables. `effort` counts the edges visited so far. */
const pathSearch = ({ size, offsets, targets }: Digraph) => {
  const previous = new Int32Array(size)
  const seenIn = new Int32Array(size)
  let round = 0
  let effort = 0

  /** The vertices of a shortest path from `start` to `goal` if it has at most `limit` vertices. */
  const shortest = (start: number, goal: number, limit: number): ReadonlyArray<number> | undefined => {
    seenIn[start] = ++round
    for (let length = 1, level = [start]; length <= limit && level.length > 0; length++) {
      const next: Array<number> = []
      for (const vertex of level) {
        if (vertex === goal) {
          const path = [goal]
          while (path.length < length) {
            path.push(previous[path.at(-1)!]!)
          }
          return path.toReversed()
        }
        for (let i = offsets[vertex]!; i < offsets[vertex + 1]!; i++, effort++) {
          const target = targets[i]!
          if (seenIn[target] !== round) {
            seenIn[target] = round
            previous[target] = vertex
            next.push(target)
          }
        }
      }
      level = next
    }
    return undefined
  }
  return { shortest, effort: () => effort }
}

/**
 * A short cycle of each strongly connected component, as the steps along it. If several steps connect the same
 * vertices, the last step is used.
 */
export const stepCycles = <Step extends Edge>(
  size: number,
  steps: Iterable<Step>
): ReadonlyArray<ReadonlyArray<Step>> => {
  const edges = new EdgeList()
  const byEnds = new Map<number, Step>()
  for (const step of steps) {
    edges.add(step.source, step.target)
    byEnds.set(step.source * size + step.target, step)
  }
  return shortCycles(make(size, edges))
    .map(fromLowest)
    .map((cycle) => cycle.map((vertex, index) => byEnds.get(vertex * size + cycle[(index + 1) % cycle.length]!)!))
}

/**
 * Divides the places from 0 to `size - 1` into stretches, and returns the number of each place's stretch. A cycle of
 * the given steps, and of any steps forward, stays in one stretch. So only steps within a stretch must be examined.
 */
export const stretches = (size: number, steps: Iterable<Edge>): Int32Array => {
  // Only steps back count, since every cycle steps back over each gap between its places. This array holds the change
  // in the number of steps back from each gap to the next.
  const changes = new Int32Array(size + 1)
  for (const { source, target } of steps) {
    if (target < source) {
      changes[target + 1]!++
      changes[source + 1]!--
    }
  }
  let back = 0
  let stretch = 0
  return changes.subarray(0, size).map((change) => {
    back += change
    return back === 0 ? ++stretch : stretch
  })
}
