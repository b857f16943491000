/** The beginning of a report: the verdict in a few words, and the story that proves it. */
import { Cluster } from "../story/Cluster.tsx"
import * as Moment from "../story/Moment.ts"
import type { Outcome } from "../story/Outcome.ts"
import * as Player from "../story/Player.tsx"
import { Timetable } from "../story/Timetable.tsx"
import type { PageData } from "./PageData.ts"

interface Props {
  readonly data: PageData
  readonly outcome: Outcome
}

export const Proof = ({ data, outcome }: Props) => {
  const { headline, isValid, lead, story } = outcome
  const { settings, verdict } = data.summary
  const nodes = data.parties.slice(0, data.nodeCount)
  // The reader came for the result.
  const player = Player.usePlayer(story, false)
  const time = player.time.value
  return (
    <section class="proof night" aria-label="What happened">
      <div class="wide">
        <ul class="settings">
          <li class={isValid ? "good" : "bad"}>
            <span aria-hidden="true">{isValid ? "✓" : "✕"}</span> <b>{verdict}</b>
          </li>
          {settings.map(({ name, text }) => (
            <li key={name}>
              {name} <b>{text}</b>
            </li>
          ))}
          {story !== undefined && (
            <li class="play">
              <Player.PlayButton player={player} isSmall />
            </li>
          )}
        </ul>
        <div>
          <h1>
            <Player.Headline said={headline} />
          </h1>
          <p class="lead">{lead}</p>
          {story !== undefined && <Player.Steps player={player} story={story} />}
        </div>
        <div class="cluster">
          <Cluster
            nodes={nodes}
            services={story?.services ?? []}
            moment={story === undefined ? {} : Moment.at(story, time)}
          />
        </div>
        {story !== undefined && <Timetable story={story} time={time} rowHeight={30} />}
      </div>
    </section>
  )
}
