/** The entry of the landing page: a value spreads until a link breaks, and the reader repairs it. */
import { signal } from "@preact/signals"
import { render } from "preact"
import { ClusterView } from "../../views/ClusterView.tsx"
import { type Film, momentAt } from "../../data/Film.ts"
import * as Moment from "../../data/Moment.ts"
import * as Wiring from "../../data/Wiring.ts"
import * as Player from "../../views/Player.tsx"
import { Timetable } from "../../views/Timetable.tsx"
import type { Row, Strip } from "../../data/Strip.ts"

/** Two runs that were recorded when the site was built: the same link breaks in both. */
interface Stories {
  readonly lost: Strip
  readonly repaired: Strip
  /** The lines that repair the program. */
  readonly repair: string
}

const stories = JSON.parse(document.querySelector("#stories")!.textContent) as Stories
const { value } = stories.lost.ending!
const shown = signal<"lost" | "repaired">("lost")

const nodes = ["n0", "n1", "n2", "n3", "n4"]

/** The steps that tell the story: faults, losses, each node getting the value, and the read at the node cut off. */
const scenesOf = ({ rows }: Strip): ReadonlyArray<Row> =>
  rows.filter(({ event, holders, message, node }, index) => {
    const before = rows[index - 1]?.holders ?? []
    const isLoss = message?.fate === "lost" && before.includes(message.src)
    const isRead = message !== undefined && !nodes.includes(message.src) && stories.lost.ending!.lacked.includes(node)
    return event !== undefined || isLoss || isRead || holders.length > before.length
  })

/** Each step takes one unit of time, and its message travels for most of it. */
const filmOf = (strip: Strip): Film => {
  const scenes = scenesOf(strip)
  const took = 0.7
  const litAt = nodes.map((name) => [name, scenes.findIndex(({ holders }) => holders.includes(name)) + took] as const)
  return {
    nodes,
    end: scenes.length,
    trips: scenes.flatMap(({ isWrong, message }, sent) => {
      const isLost = message?.fate === "lost"
      const carries = message?.text.includes(value) ? value : undefined
      return message ? { ...message, sent, took, isLost, isBad: isLost || isWrong, carries } : []
    }),
    knowledge: [new Map(litAt.filter(([, time]) => time > 0))],
    cuts: scenes.map(({ cut }, from) => ({ from, to: from + 1, links: cut }))
  }
}

/** A step as a sentence, for readers who have not seen steps yet. */
const Sentence = ({ answer, message, text }: Row) =>
  message === undefined ? (
    <>{`${text.replace(/^the/, "The")}.`}</>
  ) : (
    <>
      {nodes.includes(message.src) ? message.src : "A client"} sends <code>{message.text}</code> to{" "}
      {nodes.includes(message.dest) ? message.dest : "the client"}.{message.fate === "lost" && " The message is lost."}
      {answer !== undefined && (
        <>
          {" "}
          Answer: <code>{answer.text}</code>.
        </>
      )}
    </>
  )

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
            <Sentence {...scenesOf(strip)[Math.floor(time)]!} />
          ) : which === "lost" ? (
            `One message was lost, and one node never got the number ${value}. The checker says: not valid.`
          ) : (
            "The checker agrees. The same link broke, and every node got the number."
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
        <p class="intro">Write the program that five computers run, cut their links, and see what is lost and why.</p>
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
