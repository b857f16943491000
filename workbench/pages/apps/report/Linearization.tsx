/**
 * Draws operations on an object that is not linearizable: one lane for each client, the longest possible order of the
 * operations with the object's state in between, and the operation that does not fit in.
 */
import type { PictureOf } from "../../../checkers/Verdict.ts"

type Picture = PictureOf<"linearization">
type Operation = Picture["operations"][number]

/** In pixels: the height of a lane, the width of its name, the width of a character, the distance between events. */
const lane = 42
const left = 92
const character = 7.4
const gap = 15

export const Linearization = ({ picture: { before, misfit, operations } }: { readonly picture: Picture }) => {
  const { at, end } = layout(operations)
  const processes = [...new Set(operations.map(({ process }) => process))].toSorted((one, other) => one - other)
  const y = ({ process }: Operation) => (processes.indexOf(process) + 0.5) * lane
  const order = operations.filter(({ place }) => place !== undefined)
  const instants = instantsOf(order, at)
  const bottom = processes.length * lane + 14
  const held = [
    { from: left, what: before.holds },
    ...order.flatMap(({ holds }, index) =>
      holds === (order[index - 1]?.holds ?? before.holds) ? [] : [{ from: instants[index]!, what: holds! }]
    )
  ]
  const odd = operations[misfit]!
  return (
    <figure class="picture scrolls" tabIndex={0}>
      <svg
        width={end + 10}
        height={bottom + 34}
        role="img"
        aria-label={`The last ${order.length} operations in an order that is possible: ${order.map(({ holds, what }) => `${what}, after which it holds ${holds}`).join("; ")}. ${odd.what} by process ${odd.process} fits nowhere.`}
      >
        {processes.map((process, index) => (
          <g key={process}>
            <text x="0" y={(index + 0.5) * lane + 4}>
              process {process}
            </text>
            <line class="lane" x1={left} x2={end} y1={(index + 0.5) * lane} y2={(index + 0.5) * lane} />
          </g>
        ))}
        {operations.map((operation, index) => (
          <rect
            key={operation.began}
            class={`box ${index === misfit ? "odd" : ""}`}
            x={at.get(operation.began)}
            y={y(operation) - 17}
            width={(operation.ended === undefined ? end : at.get(operation.ended)!) - at.get(operation.began)!}
            height="34"
            rx="5"
          >
            <title>{titleOf(operation)}</title>
          </rect>
        ))}
        <polyline class="order" points={order.map((each, index) => `${instants[index]} ${y(each) + 11}`).join(" ")} />
        {operations.map((operation, index) => (
          <text
            key={operation.began}
            class={`mono name ${index === misfit ? "odd" : ""}`}
            x={at.get(operation.began)! + 7}
            y={y(operation)}
          >
            {index === misfit ? `✕ ${operation.what}` : operation.what}
          </text>
        ))}
        {order.map((operation, index) => (
          <circle key={operation.began} class="instant" cx={instants[index]} cy={y(operation) + 11} r="4" />
        ))}
        <text class="strong" x="0" y={bottom + 16}>
          it held
        </text>
        {held.map(({ from, what }, index) => (
          <g key={from}>
            <rect class="band" x={from} y={bottom} width={(held[index + 1]?.from ?? end) - from - 2} height="24" />
            <text class="mono" x={from + 5} y={bottom + 16}>
              {(held[index + 1]?.from ?? end) - from > what.length * character + 5 ? what : ""}
            </text>
          </g>
        ))}
      </svg>
      <figcaption>
        <span>● an instant at which it could have taken place</span>
        <span>✕ fits nowhere</span>
        {before.count > 0 && <span>earlier operations: {before.count}</span>}
      </figcaption>
    </figure>
  )
}

const titleOf = ({ began, ended, what }: Operation): string =>
  `${what}, from entry ${began} ${ended === undefined ? "on: nobody knows whether it took place" : `to ${ended}`}`

/** The positions of the beginning and end of each operation, in their order, with room for its text. */
const layout = (operations: ReadonlyArray<Operation>) => {
  const events = operations
    .flatMap(({ began, ended, what }) => [
      { entry: began, after: undefined, room: 0 },
      ...(ended === undefined ? [] : [{ entry: ended, after: began, room: (what.length + 2) * character + 14 }])
    ])
    .toSorted((one, other) => one.entry - other.entry)
  const at = new Map<number, number>()
  let last = left - gap + 4
  for (const { after, entry, room } of events) {
    last = Math.max(last + gap, after === undefined ? 0 : at.get(after)! + room)
    at.set(entry, last)
  }
  const open = operations.filter(({ ended }) => ended === undefined)
  const end = Math.max(last, ...open.map(({ began, what }) => at.get(began)! + what.length * character)) + gap
  return { at, end }
}

/** The instant at which each operation takes effect: after its start, and after all earlier operations. */
const instantsOf = (order: ReadonlyArray<Operation>, at: ReadonlyMap<number, number>): ReadonlyArray<number> => {
  let since = 0
  const begun = order.map(({ began }) => (since = Math.max(since, at.get(began)!)))
  return begun.map((from, index) => {
    const first = begun.indexOf(from)
    const together = begun.lastIndexOf(from) - first + 1
    return from + (gap * (index - first + 1)) / (together + 1)
  })
}
