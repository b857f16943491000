/** The page of one run, from its verdict to its raw data. */
import { type Signal, useSignal } from "@preact/signals"
import { useEffect, useMemo } from "preact/hooks"
import * as Finding from "../../../checkers/findings/Finding.ts"
import { label } from "../../../data/JsonValue.ts"
import * as Overlooked from "../../../checkers/Overlooked.ts"
import { ClusterView } from "../../views/ClusterView.tsx"
import * as Conclusion from "../../data/Conclusion.ts"
import * as Wiring from "../../data/Wiring.ts"
import { Fold } from "../../views/Fold.tsx"
import * as Player from "../../views/Player.tsx"
import { StepsView } from "../../views/StepsView.tsx"
import { Charts, Others, Turn } from "../../views/Charts.tsx"
import { CommandLine, Copy } from "../../views/Copy.tsx"
import { Diagram } from "./Diagram.tsx"
import * as KeyFigures from "../../data/KeyFigures.ts"
import type { PageData } from "../../data/PageData.ts"
import { Problems } from "./Problems.tsx"
import type { Scene } from "./Scene.ts"

type Props = { readonly data: PageData }

export const Report = ({ data, scene }: Props & { readonly scene: Scene }) => {
  const { again, clocks, files, pinpoint, plane, remarks = [], whole } = data.summary
  const problem = Finding.first(data.summary)
  const isWhole = useSignal(false)
  // A hint cites the steps that are drawn above it. The general statement of a kind is in the card of its problem.
  const told = data.shrunk && !isWhole.value ? data.summary.smallest?.evidence : problem
  const hints = told?.explanation?.hints ?? []
  // Charts wait until the top of the page has been painted, which happens between a frame's callbacks and the timer.
  const isPainted = useSignal(false)
  useEffect(() => void requestAnimationFrame(() => setTimeout(() => (isPainted.value = true))), [])
  return (
    <>
      <Proof data={data} isWhole={isWhole} />
      <div class="wide">
        {whole !== undefined && (
          <p>
            This is the smallest run that was found to fail like <a href={linkTo(whole)}>the whole run</a>.
          </p>
        )}
        {data.shrunk !== undefined && <h2 class="of-whole">In the whole run</h2>}
        <dl class="figures">
          {KeyFigures.make(data).map(({ meaning, of, value }) => (
            <div key={meaning}>
              <dt>{meaning}</dt>
              <dd>
                {value} {of !== undefined && <small>{of}</small>}
              </dd>
            </div>
          ))}
        </dl>
        <div class="then">
          {hints[0]?.startsWith(Finding.inGeneral) === false && (
            <section>
              <h2>Look here first</h2>
              {hints.map((hint, index) => (
                <p class={index === 0 ? "" : "quiet"}>{hint}</p>
              ))}
            </section>
          )}
          <Knowledge data={data} />
          {again !== undefined && <Again data={data} again={again} />}
        </div>
        {remarks
          .filter((remark) => remark !== Overlooked.remark)
          .map((remark) => (
            <p key={remark}>{remark}</p>
          ))}
        {clocks !== undefined && <p class="muted">{clocks}</p>}
        {pinpoint !== undefined && <Turn point={pinpoint} end={scene.end} />}
        <Problems data={data} end={scene.end} />
        {data.messages.id.length > 0 && (
          <Fold title="What went over the network" class="messages" isOpen={false}>
            <Diagram data={data} scene={scene} />
          </Fold>
        )}
        <Fold title="Over time" isOpen={problem === undefined}>
          {isPainted.value && <Charts data={data} end={scene.end} />}
        </Fold>
        {plane !== undefined && (
          <Fold title="Among published results within the limits" isOpen={false}>
            <Others {...plane} />
          </Fold>
        )}
        <footer class="muted">
          {files.length > 0 && "Beside this page: "}
          {files.map((file) => (
            <a href={linkTo(file)}>{file}</a>
          ))}
        </footer>
      </div>
    </>
  )
}

/** The relative address of a file. It names no scheme or host, because a shared program can forge the data of a run. */
const linkTo = (file: string): string => file.replace(/^\/+/, "").split(/\/+/).map(encodeURIComponent).join("/")

/** The verdict in a few words, and the strip that proves it. */
const Proof = ({ data, isWhole }: Props & { readonly isWhole: Signal<boolean> }) => {
  const conclusion = useMemo(() => Conclusion.make(data), [data])
  const { isValid, moment } = conclusion
  const { remarks = [], settings, verdict } = data.summary
  const { headline, lead, strip } = (isWhole.value ? undefined : data.shrunk) ?? { ...conclusion, strip: data.strip }
  return (
    <section class="proof night" aria-label="What happened">
      <div class="wide">
        <ul class="settings">
          <li class={isValid ? "good" : "bad"}>
            <span aria-hidden="true">{isValid ? "✓" : verdict === "no verdict" ? "–" : "✕"}</span> <b>{verdict}</b>
          </li>
          {settings.map(({ name, text }) => (
            <li key={name}>
              {name}
              {text.split(/ (?=--)/).map((part) => (
                <>
                  {" "}
                  <b>{part}</b>
                </>
              ))}
            </li>
          ))}
        </ul>
        <h1>
          <Player.Headline said={headline} />
        </h1>
        <p class="lead">
          {lead} {remarks.includes(Overlooked.remark) && `${Overlooked.remark} `}
          {data.shrunk !== undefined && (
            <button class="small" onClick={() => (isWhole.value = !isWhole.value)}>
              Show the {isWhole.value ? "smallest" : "whole"} run
            </button>
          )}
        </p>
        {strip === undefined ? (
          <div class="cluster">
            <ClusterView wiring={Wiring.used(data)} moment={moment} />
          </div>
        ) : (
          <StepsView strip={strip} />
        )}
      </div>
    </section>
  )
}

/** A command for a terminal, with a button that copies it. */
const Command = ({ text }: { readonly text: string }) => (
  <div class="command">
    <CommandLine text={text} />
    <Copy name="Copy" text={() => text} />
  </div>
)

/** The command that repeats the run. The smallest run comes first, with its script unless its steps are above. */
const Again = ({
  again,
  data: {
    shrunk,
    summary: { smallest }
  }
}: Props & { readonly again: string }) =>
  smallest === undefined ? (
    <section>
      <h2>Run it again</h2>
      <p>The command repeats the run.</p>
      <Command text={again} />
    </section>
  ) : (
    <section>
      <h2>It fails with less</h2>
      <p>
        {smallest.inWords} are enough: <a href={linkTo(smallest.page)}>its report</a>
      </p>
      {shrunk === undefined && <pre class="script">{smallest.steps.join("\n")}</pre>}
      <Command text={smallest.again} />
      <details>
        <summary>The whole run again</summary>
        <Command text={again} />
      </details>
    </section>
  )

/** The maximum number of missing values that are listed, and of nodes that are listed if no value is missing. */
const maxListed = 40
const maxComplete = 9

/** How many values each node had in the end, and which values it lacked. */
const Knowledge = ({ data }: Props) => {
  const { all, missing, nodes } = KeyFigures.spread(data)
  const lacking = nodes.filter(({ lacks }) => lacks.length > 0)
  return all === 0 || (missing === 0 && nodes.length > maxComplete) ? null : (
    <section>
      <h2>In the end</h2>
      <ul class="knowledge">
        {nodes.map(({ lacks, node }) => (
          <li key={node}>
            <b>{node}</b>
            <span class="share">
              <i style={{ width: `${(1 - lacks.length / all) * 100}%` }} />
            </span>
            <span>{`${all - lacks.length} of ${all}`}</span>
          </li>
        ))}
      </ul>
      {missing > 0 && (
        <details>
          <summary>What is missing</summary>
          {lacking.map(({ lacks, node }) => (
            <p key={node} class="missing">
              <b>{node}</b> lacks {lacks.slice(0, maxListed).map(label).join(", ")}
              {lacks.length > maxListed && ` and ${lacks.length - maxListed} more`}
            </p>
          ))}
        </details>
      )}
    </section>
  )
}
