/** The beginning of a report: the verdict in a few words, and the strip that proves it. */
import { Cluster } from "../story/Cluster.tsx"
import type { Outcome } from "../story/Outcome.ts"
import * as Player from "../story/Player.tsx"
import { StripView } from "../strip/StripView.tsx"
import type { PageData } from "./PageData.ts"

interface Props {
  readonly data: PageData
  readonly outcome: Outcome
}

export const Proof = ({ data, outcome }: Props) => {
  const { headline, isValid, lead, moment } = outcome
  const { settings, verdict } = data.summary
  const nodes = data.parties.slice(0, data.nodeCount)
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
        </ul>
        <h1>
          <Player.Headline said={headline} />
        </h1>
        <p class="lead">{lead}</p>
        {data.strip === undefined ? (
          <div class="cluster">
            <Cluster nodes={nodes} moment={moment} />
          </div>
        ) : (
          <StripView strip={data.strip} />
        )}
      </div>
    </section>
  )
}
