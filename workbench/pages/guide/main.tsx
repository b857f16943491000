/**
 * The entry of pages of the guide with runs in them: each is a picture below the command that the text gives for it.
 */
import { render } from "preact"
import { Cluster } from "../story/Cluster.tsx"
import * as Moment from "../story/Moment.ts"
import type { Outcome } from "../story/Outcome.ts"
import * as Player from "../story/Player.tsx"
import type { Story } from "../story/Story.ts"

const Run = ({ headline, story }: { readonly headline: Outcome["headline"]; readonly story: Story }) => {
  const player = Player.usePlayer(story, false)
  const time = player.time.value
  const isOver = time >= story.width || story.value === undefined
  return (
    <>
      <div class="cluster">
        <Cluster nodes={story.nodes} services={story.services} moment={Moment.at(story, time)} />
      </div>
      <figcaption>
        <p class="says">
          <Player.Headline said={isOver ? headline : Moment.headline(story, time)} />
        </p>
        <p class="quiet">{Player.stepAt(story, time)?.text}</p>
        <Player.PlayButton player={player} isSmall />
      </figcaption>
    </>
  )
}

for (const figure of document.querySelectorAll(".run")) {
  const { headline, story } = JSON.parse(figure.querySelector("script")!.textContent) as Required<Outcome>
  figure.replaceChildren()
  render(<Run headline={headline} story={story} />, figure)
}
