/** Each anomaly with its proof: a drawing, the messages that led to it, and hints that open one after another. */
import type { Evidence } from "../../engine/evidence/Evidence.ts"
import { fate } from "../../engine/findings/fates.ts"
import * as Finding from "../../engine/findings/Finding.ts"
import { Copy } from "./Copy.tsx"
import { Dependencies } from "./Dependencies.tsx"
import { Linearization } from "./Linearization.tsx"
import { Log } from "./Log.tsx"
import type { PageData } from "./PageData.ts"
import { sequenceDiagram, shivizLog } from "./ProofText.ts"
import { lookAt } from "./State.ts"

export const Problems = ({ data, end }: { readonly data: PageData; readonly end: number }) => {
  const { anomalies, isValid, warnings } = data.summary
  return (
    <>
      {anomalies.map((evidence) => (
        <Problem key={`${evidence.message}`} end={end} evidence={evidence} />
      ))}
      {warnings.length > 0 && (
        <details class="warnings" open={!isValid && anomalies.length === 0}>
          <summary>
            Warnings: Maelstrom accepts these, <code>--strict</code> fails on them ({warnings.length})
          </summary>
          {warnings.map((evidence) => (
            <Problem key={`${evidence.message}`} end={end} evidence={evidence} />
          ))}
        </details>
      )}
    </>
  )
}

interface Props {
  readonly end: number
  readonly evidence: Evidence
}

const Problem = ({ end, evidence }: Props) => {
  const { causes = [], count, faults = [], life, message, messages, messagesLeftOut, name } = evidence
  const hints = Finding.questions(evidence)
  return (
    <article class="card problem">
      <h2>
        {name} {count > 1 && <span class="count">×{count}</span>}
      </h2>
      <p>{message}</p>
      <Picture evidence={evidence} />
      {messages.length > 0 && (
        <>
          <h3>{life === undefined ? "The messages about it" : `The life of ${JSON.stringify(life.value)}`}</h3>
          <ol class="life">
            {messages.map(({ lostTo, message: { body, dest, id, src }, received, sent }) => (
              <li key={id} class={received === undefined ? "lost" : ""}>
                <time>{(sent / 1e9).toFixed(3)} s</time>
                <span class="way">
                  {src} → {dest}
                </span>
                <span class="fate">
                  {received === undefined
                    ? `✕ did not arrive${lostTo === undefined ? "" : `: ${lostTo}`}`
                    : `${((received - sent) / 1e6).toFixed(0)} ms`}
                </span>
                <code>{JSON.stringify(body)}</code>
              </li>
            ))}
          </ol>
          {messagesLeftOut > 0 && <p class="muted">{messagesLeftOut} more messages are left out.</p>}
        </>
      )}
      {life !== undefined && <p class="last-word">{fate(life, messages)}</p>}
      {count > 1 && causes.length > 0 && (
        <p>
          First lost to{" "}
          {causes
            .map(({ count, fault, from, to }) => `the ${fault} of ${seconds(from)} to ${seconds(to)}: ${count}`)
            .join("; to ")}
          .
        </p>
      )}
      {faults.length > 0 && (
        <details>
          <summary>Faults in force ({faults.length})</summary>
          <ul>
            {faults.map(({ description, from, to }) => (
              <li key={`${from} ${description}`}>
                {seconds(from)} to {seconds(to)}: {description}
              </li>
            ))}
          </ul>
        </details>
      )}
      {hints.map((hint, index) => (
        <details key={hint} class="hint">
          <summary>{index === 0 ? "A hint" : "A further hint"}</summary>
          <p>{hint}</p>
        </details>
      ))}
      {messages.length > 0 && (
        <div class="buttons">
          <button
            class="small"
            onClick={() => {
              lookAt(evidence, end)
              document.querySelector(".diagram")?.scrollIntoView({ behavior: "smooth", block: "center" })
            }}
          >
            Show in the diagram
          </button>
          <Copy name="Copy as Mermaid" text={() => sequenceDiagram(evidence)} />
          <Copy name="Copy as ShiViz" text={() => shivizLog(evidence)} />
        </div>
      )}
    </article>
  )
}

const seconds = (nanos: number | undefined): string =>
  nanos === undefined ? "the end" : `${(nanos / 1e9).toFixed(3)} s`

/** The drawing of a proof, if there is one for its kind. */
const Picture = ({ evidence: { operations, picture } }: { readonly evidence: Evidence }) => {
  switch (picture?.kind) {
    case "dependencies":
      return <Dependencies picture={picture} operations={operations} />
    case "linearization":
      return <Linearization picture={picture} />
    case "log":
      return <Log picture={picture} />
    default:
      return null
  }
}
