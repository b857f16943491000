/** The beginning of a report: the verdict in a few words, and the strip that proves it. */
import { useSignal } from "@preact/signals"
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
  const { headline, isValid, moment } = outcome
  const { settings, smallest, verdict } = data.summary
  const isWhole = useSignal(false)
  const { lead, strip } = (isWhole.value ? undefined : data.shrunk) ?? { lead: outcome.lead, strip: data.strip }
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
        {data.shrunk !== undefined && (
          <p class="which">
            {isWhole.value ? "The whole run." : `The smallest run that fails in the same way: ${smallest!.inWords}.`}{" "}
            <button class="small" onClick={() => (isWhole.value = !isWhole.value)}>
              Show the {isWhole.value ? "smallest" : "whole"} run
            </button>
          </p>
        )}
        <p class="lead">{lead}</p>
        {strip === undefined ? (
          <div class="cluster">
            <Cluster nodes={nodes} moment={moment} />
          </div>
        ) : (
          <StripView strip={strip} />
        )}
      </div>
    </section>
  )
}
