/** The entry of the landing page: a value spreads until a link breaks, and the reader repairs it. */
import { signal } from "@preact/signals"
import { render } from "preact"
import { useEffect, useMemo } from "preact/hooks"
import { Cluster } from "../story/Cluster.tsx"
import * as Moment from "../story/Moment.ts"
import * as Player from "../story/Player.tsx"
import { Timetable } from "../story/Timetable.tsx"
import type { Strip } from "../strip/Strip.ts"
import { Sentence } from "../strip/StripView.tsx"

/** Two runs that were recorded when the site was built: the same link breaks in both. */
interface Stories {
  readonly lost: Strip
  readonly repaired: Strip
  /** The lines that make the difference. */
  readonly repair: string
}

const stories = JSON.parse(document.querySelector("#stories")!.textContent) as Stories
const shown = signal<"lost" | "repaired">("lost")

const nodes = ["n0", "n1", "n2", "n3", "n4"]

const Landing = () => {
  const which = shown.value
  const strip = stories[which]
  const { rows } = strip
  const player = useMemo(() => Player.make(rows.length), [strip])
  useEffect(() => {
    void (Player.isCalm ? player.moveTo(rows.length) : player.play())
    return player.pause
  }, [player])
  const time = player.time.value
  const isOver = time >= rows.length
  const moment = Moment.at(strip, time)
  const knowing = nodes.filter((node) => moment.levels?.[node] === 1)
  const said = Moment.headline(knowing.length, nodes.length, isOver)
  const text = said.map((sentence) => sentence.text).join(" ")
  document.documentElement.classList.toggle("all-know", text.startsWith("All "))
  return (
    <>
      <div class="say">
        <p class="now" aria-hidden="true">
          <Player.Headline said={said} />
        </p>
        <p class="step" role="status">
          {!isOver ? (
            <Sentence words={rows[Math.floor(time)]!.words} />
          ) : which === "lost" ? (
            `One message was lost, and one node never got the number ${strip.value}. The checker says: not valid.`
          ) : (
            "The checker agrees. The same link broke, and nothing was lost."
          )}
        </p>
        <div class="acts">
          {isOver && which === "lost" && (
            <button
              class="main"
              onClick={() => {
                shown.value = "repaired"
              }}
            >
              Repair it
            </button>
          )}
          <a class={isOver && which === "lost" ? "button" : "button main"} href="workshop.html">
            Write it yourself
          </a>
          <Player.PlayButton player={player} />
        </div>
        <h1>
          Gossip Glomers in your browser: write the program that five computers run, cut their links, and see what is
          lost and why.
        </h1>
      </div>
      <div class="cluster">
        <Cluster nodes={nodes} moment={isOver ? Moment.ending(nodes, knowing) : moment} />
      </div>
      {which === "repaired" && <pre class="repair">{stories.repair}</pre>}
      <Timetable nodes={nodes} strip={strip} time={time} />
    </>
  )
}

const host = document.querySelector("#story")!
host.replaceChildren()
render(<Landing />, host)
