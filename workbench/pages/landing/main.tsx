/** The entry of the landing page: a value spreads until a link breaks, and the reader repairs it. */
import { signal } from "@preact/signals"
import { render } from "preact"
import { Cluster } from "../story/Cluster.tsx"
import * as Moment from "../story/Moment.ts"
import * as Player from "../story/Player.tsx"
import type { Story } from "../story/Story.ts"
import { Timetable } from "../story/Timetable.tsx"

/** Two runs that were recorded when the site was built: the same link breaks in both. */
interface Stories {
  readonly lost: Story
  readonly repaired: Story
  /** The lines that make the difference. */
  readonly repair: string
}

const stories = JSON.parse(document.querySelector("#stories")!.textContent) as Stories
const shown = signal<"lost" | "repaired">("lost")

const Landing = () => {
  const which = shown.value
  const story = stories[which]
  const player = Player.usePlayer(story, true)
  const time = player.time.value
  const isOver = time >= story.width
  const said = Moment.headline(story, time)
  const text = said.map((sentence) => sentence.text).join(" ")
  document.documentElement.classList.toggle("all-know", text.startsWith("All "))
  const step = Player.stepAt(story, time)?.text
  return (
    <>
      <div class="say">
        <p class="now" aria-hidden="true">
          <Player.Headline said={said} />
        </p>
        <p class="step" role="status">
          {!isOver
            ? step
            : which === "lost"
              ? `${step} The checker says: not valid.`
              : "The checker agrees. The same link broke, and nothing was lost."}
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
        <Cluster nodes={story.nodes} moment={Moment.at(story, time)} />
      </div>
      {which === "repaired" && <pre class="repair">{stories.repair}</pre>}
      <Timetable story={story} time={time} rowHeight={27} />
    </>
  )
}

const host = document.querySelector("#story")!
host.replaceChildren()
render(<Landing />, host)
