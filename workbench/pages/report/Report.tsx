/** The page of one run, from its verdict to its raw data. */
import { useSignal } from "@preact/signals"
import type { ComponentChildren } from "preact"
import { useEffect, useMemo } from "preact/hooks"
import * as Finding from "../../engine/findings/Finding.ts"
import * as Outcome from "../story/Outcome.ts"
import { Charts, Others } from "./Charts.tsx"
import { Copy } from "./Copy.tsx"
import { Diagram } from "./Diagram.tsx"
import * as Figure from "./Figure.ts"
import type { PageData, Smallest as SmallestRun } from "./PageData.ts"
import { Problems } from "./Problems.tsx"
import { Proof } from "./Proof.tsx"
import type { Scene } from "./Scene.ts"
import { Turn } from "./Turn.tsx"

export const Report = ({ data, scene }: { readonly data: PageData; readonly scene: Scene }) => {
  const outcome = useMemo(() => Outcome.make(data), [data])
  const { again, clocks, files, smallest, whole } = data.summary
  return (
    <>
      <Proof data={data} outcome={outcome} />
      <div class="wide">
        {whole !== undefined && (
          <p>
            This is the smallest run that was found to fail like <a href={whole}>the whole run</a>.
          </p>
        )}
        <Figures data={data} />
        <div class="then">
          <Hints summary={data.summary} />
          <Knowledge data={data} />
          {again !== undefined &&
            (smallest === undefined ? (
              <section>
                <h2>Run it again</h2>
                <p>The command repeats the run.</p>
                <Command text={again} />
              </section>
            ) : (
              <Smallest run={smallest} again={again} />
            ))}
        </div>
        {clocks !== undefined && <p class="muted">{clocks}</p>}
        {data.summary.pinpoint !== undefined && <Turn point={data.summary.pinpoint} end={scene.end} />}
        <Problems data={data} end={scene.end} />
        {data.messages.id.length > 0 && <Diagram data={data} scene={scene} />}
        <Later>
          <Charts data={data} end={scene.end} />
        </Later>
        {data.summary.plane !== undefined && <Others {...data.summary.plane} />}
        <footer class="muted">
          {files.length > 0 && "Beside this page: "}
          {files.map((file) => (
            <a key={file} href={file}>
              {file}
            </a>
          ))}
          {data.shortened > 0 && <p>Of {data.shortened} messages the page shows only the beginning.</p>}
        </footer>
      </div>
    </>
  )
}

/** The figures of a run, each with its meaning. */
const Figures = ({ data }: { readonly data: PageData }) => (
  <dl class="figures">
    {Figure.make(data).map(({ meaning, of, value }) => (
      <div key={meaning}>
        <dt>{meaning}</dt>
        <dd>
          {value} {of !== undefined && <small>{of}</small>}
        </dd>
      </div>
    ))}
  </dl>
)

/** The question that leads to the cause, and the usual answer. */
const Hints = ({ summary }: { readonly summary: PageData["summary"] }) => {
  const problem = Outcome.problemOf(summary)
  const hints = problem === undefined ? [] : Finding.questions(problem)
  return hints.length === 0 ? null : (
    <section>
      <h2>Look here first</h2>
      {hints.map((hint, index) => (
        <p key={hint} class={index === 0 ? "" : "quiet"}>
          {hint}
        </p>
      ))}
    </section>
  )
}

/** A command for a terminal, with a button that copies it. */
const Command = ({ text }: { readonly text: string }) => (
  <div class="command">
    <code class="scrolls" tabIndex={0}>
      {text}
    </code>
    <Copy name="Copy" text={() => text} />
  </div>
)

/** The smallest run that fails in the same way: its steps, and a link to its report. */
const Smallest = ({ again, run }: { readonly again: string; readonly run: SmallestRun }) => (
  <section>
    <h2>It fails with less</h2>
    <p>
      {run.inWords[0]!.toUpperCase()}
      {run.inWords.slice(1)} are enough: <a href={run.page}>its report</a>
    </p>
    <ol class="script">
      {run.steps.map((step) => (
        <li key={step}>{step}</li>
      ))}
    </ol>
    <Command text={run.again} />
    <details>
      <summary>The whole run again</summary>
      <Command text={again} />
    </details>
  </section>
)

/** The maximum number of missing values that are listed. */
const maxListed = 40

/** How many values each node had in the end, and which values it lacked. */
const Knowledge = ({ data: { finalReads } }: { readonly data: PageData }) => {
  const all = [...new Set(finalReads.flatMap(({ values }) => values))].toSorted((a, b) => Number(a) - Number(b))
  const rows = finalReads.map(({ node, values }) => {
    const known = new Set(values)
    return { node, missing: all.filter((value) => !known.has(value)) }
  })
  const lacking = rows.filter(({ missing }) => missing.length > 0)
  return all.length === 0 || (lacking.length === 0 && rows.length > mostRows) ? null : (
    <section>
      <h2>In the end</h2>
      <ul class="knowledge">
        {rows.map(({ missing, node }) => (
          <li key={node}>
            <b>{node}</b>
            <span class="share">
              <i style={{ width: `${(1 - missing.length / all.length) * 100}%` }} />
            </span>
            <span>
              {all.length - missing.length} of {all.length}
            </span>
          </li>
        ))}
      </ul>
      {lacking.length > 0 && (
        <details>
          <summary>What is missing</summary>
          {lacking.map(({ missing, node }) => (
            <p key={node} class="missing">
              <b>{node}</b> lacks {missing.slice(0, maxListed).join(", ")}
              {missing.length > maxListed && ` and ${missing.length - maxListed} more`}
            </p>
          ))}
        </details>
      )}
    </section>
  )
}

/** Up to so many nodes are listed if they all have everything. */
const mostRows = 9

/** Renders its children once the rest of the page has been painted, so that the top of the page appears sooner. */
const Later = ({ children }: { readonly children: ComponentChildren }) => {
  const isPainted = useSignal(false)
  useEffect(() => {
    // The browser paints the frame after its callbacks and before the timer.
    requestAnimationFrame(() => setTimeout(() => (isPainted.value = true)))
  }, [])
  return isPainted.value ? <>{children}</> : null
}
