/** The result of the search for the moment until which a failed run could still have ended well, and the log. */
import type { TurningPoint } from "../../../search/TurningPoint.ts"
import type { Judged } from "./Answer.ts"
import * as Playback from "./Playback.ts"
import * as Session from "./Session.ts"

export const Searched = ({ run }: { readonly run: Judged }) => {
  const found = Session.search.value
  if (found === undefined) {
    return null
  }
  const { isOver, point } = found
  // The last share belongs to the run itself.
  const times = point?.shares.slice(0, -1).reduce((sum, { of }) => sum + of, 0) ?? 0
  return (
    <div role="status">
      <p>
        {isOver
          ? inWords(point)
          : `The run is played again from other moments, ${times} times so far. The line rises where it goes wrong more often.`}
      </p>
      {point !== undefined && <Curve {...point} />}
      {isOver && point?.verdict === "stretch" && (
        <p class="also">
          <button onClick={() => replayFrom(run, point)}>Show me that moment</button>
        </p>
      )}
    </div>
  )
}

/** Replays slowly from just before the moment, which may last only a millisecond. */
const replayFrom = (run: Judged, { from }: TurningPoint): void => {
  Playback.speed.value = 0.05
  Session.replay(run, Math.max(from / 1000 - 20_000, 0))
}

const inWords = (point: TurningPoint | undefined): string => {
  switch (point?.verdict) {
    case "stretch": {
      const until = point.from < 1e6 ? "At the start" : `Until ${(point.from / 1e9).toFixed(3)} s`
      return [`${until} it could still have ended well.`, ...point.text.slice(1)].join(" ")
    }
    case "always":
      return "It goes wrong every time, from the very start, whatever the network does."
    case "nowhere":
      return "No single moment decided it: the later it is played again from, the more often it goes wrong."
    default:
      return "This run cannot be played again."
  }
}

/** How often a run went wrong when it was played again from each moment. */
const Curve = ({ from, shares, to, verdict }: TurningPoint) => {
  const end = shares.at(-1)!.atNanos
  const points = shares.map(
    ({ atNanos, fails, of }) => `${(100 * atNanos) / end},${30 - (30 * fails) / Math.max(of, 1)}`
  )
  return (
    <svg class="curve" viewBox="0 -1 100 32" preserveAspectRatio="none" aria-hidden="true">
      {verdict === "stretch" && (
        <rect x={(100 * from) / end} width={Math.max((100 * (to - from)) / end, 0.5)} y={-1} height={32} />
      )}
      <polyline points={points.join(" ")} />
    </svg>
  )
}

/** A line of a stack trace that is not about the visitor's program. */
const isOfLibrary = /^(\w+: )? *at (?!.*node\.mjs)/

export const Log = ({ lines }: { readonly lines: ReadonlyArray<string> }) =>
  lines.length === 0 ? null : (
    <details class="log">
      <summary>What the nodes logged</summary>
      <pre tabIndex={0}>{lines.filter((line) => !isOfLibrary.test(line)).join("\n")}</pre>
    </details>
  )
