/** The entry of the landing page: a value spreads until a link breaks, and the reader repairs it. */
import { signal } from "@preact/signals"
import { render } from "preact"
import { ClusterView } from "../../views/ClusterView.tsx"
import { type Film, momentAt } from "../../data/Film.ts"
import * as Moment from "../../data/Moment.ts"
import * as Wiring from "../../data/Wiring.ts"
import * as Player from "../../views/Player.tsx"
import { Timetable } from "../../views/Timetable.tsx"
import type { Strip } from "../../data/Strip.ts"
import { Sentence } from "../../views/StepsView.tsx"

/** Two runs that were recorded when the site was built: the same link breaks in both. */
interface Stories {
  readonly lost: Strip
  readonly repaired: Strip
  /** The lines that repair the program. */
  readonly repair: string
}

const stories = JSON.parse(document.querySelector("#stories")!.textContent) as Stories
const shown = signal<"lost" | "repaired">("lost")

const nodes = ["n0", "n1", "n2", "n3", "n4"]

/** A strip as a film. Each row takes one unit of time, and its message travels for most of it. */
const filmOf = ({ lanes, rows, value }: Strip): Film => {
  const took = 0.7
  const litAt = lanes.map(({ name }, lane) => [name, rows.findIndex(({ cells }) => cells[lane]!.isLit) + took] as const)
  return {
    nodes,
    end: rows.length,
    trips: rows.flatMap(({ isBad, message }, sent) =>
      message ? { ...message, sent, took, isBad, carries: message.carries ? value : undefined } : []
    ),
    knowledge: [new Map(litAt.filter(([, time]) => time > 0))],
    cuts: rows.map(({ cut }, from) => ({ from, to: from + 1, links: cut })),
    labels: rows.flatMap(({ later }, time) => (later === undefined ? [] : [[time, later] as const]))
  }
}

const films = { lost: filmOf(stories.lost), repaired: filmOf(stories.repaired) }

const Landing = () => {
  const which = shown.value
  const [film, strip] = [films[which], stories[which]]
  const player = Player.usePlayer(film, Player.isCalm ? film.end : 0, film.end, 0.95)
  const { time } = player
  const isOver = time >= film.end
  const moment = momentAt(film, time)
  const knowing = nodes.filter((node) => moment.levels?.[node] === 1)
  const said = Moment.headline(knowing.length, nodes.length, isOver)
  document.documentElement.classList.toggle("all-know", knowing.length === nodes.length)
  return (
    <>
      <div class="say">
        <p class="now" aria-hidden="true">
          <Player.Headline said={said} />
        </p>
        <p class="step" role="status">
          {!isOver ? (
            <Sentence words={strip.rows[Math.floor(time)]!.words} />
          ) : which === "lost" ? (
            `One message was lost, and one node never got the number ${strip.value}. The checker says: not valid.`
          ) : (
            "The checker agrees. The same link broke, and nothing was lost."
          )}
        </p>
        <div class="acts">
          {isOver && which === "lost" && (
            <button class="main" onClick={() => (shown.value = "repaired")}>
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
        <ClusterView wiring={Wiring.grid(nodes)} moment={isOver ? Moment.ending(nodes, knowing) : moment} />
      </div>
      {which === "repaired" && <pre class="repair">{stories.repair}</pre>}
      <Timetable film={film} time={time} />
    </>
  )
}

const host = document.querySelector("#story")!
host.replaceChildren()
render(<Landing />, host)
