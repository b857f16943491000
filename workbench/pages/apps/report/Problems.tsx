/** Each anomaly with its proof: a drawing, the messages that led to it, and what is known about its kind. */
import type { Evidence } from "../../../explain/Evidence.ts"
import { seconds } from "../../../checkers/findings/Description.ts"
import * as Finding from "../../../checkers/findings/Finding.ts"
import { Fold } from "../../views/Fold.tsx"
import { Copy } from "../../views/Copy.tsx"
import { Dependencies } from "./Dependencies.tsx"
import { Linearization } from "./Linearization.tsx"
import { Log } from "./Log.tsx"
import type { PageData } from "../../data/PageData.ts"
import { sequenceDiagram, shivizLog } from "../../data/ProofText.ts"
import { lookAt, scrollToDiagram } from "../../views/Viewport.ts"

export const Problems = ({ data: { strip, summary }, end }: { readonly data: PageData; readonly end: number }) => {
  const { anomalies, isValid, warnings } = summary
  const card = (evidence: Evidence) => (
    <Fold
      class="problem"
      // The first problem is folded if the steps above show all of it.
      isOpen={evidence === Finding.first(summary) && (evidence.picture !== undefined || strip === undefined)}
      title={
        <>
          {evidence.name} {evidence.count > 1 && <span class="count">×{evidence.count}</span>}
        </>
      }
    >
      <Problem end={end} evidence={evidence} />
    </Fold>
  )
  return (
    <>
      {anomalies.map(card)}
      {warnings.length > 0 && (
        <details class="warnings" open={!isValid && anomalies.length === 0}>
          <summary>
            Warnings: only <code>--strict</code> fails on them ({warnings.length})
          </summary>
          {warnings.map(card)}
        </details>
      )}
    </>
  )
}

const Problem = ({ end, evidence }: { readonly evidence: Evidence; readonly end: number }) => {
  const { causes = [], count, faults = [], message, messages, messagesLeftOut, picture } = evidence
  const lostTo = causes.map((each) => `the ${each.fault} of ${period(each)}: ${each.count}`)
  const show = () => {
    lookAt(evidence, end)
    scrollToDiagram()
  }
  return (
    <>
      <p>{message}</p>
      {picture?.kind === "dependencies" && <Dependencies picture={picture} operations={evidence.operations} />}
      {picture?.kind === "linearization" && <Linearization picture={picture} />}
      {picture?.kind === "log" && <Log picture={picture} />}
      {messages.length > 0 && (
        <>
          <h3>The messages about it</h3>
          <ol class="life">
            {messages.map(({ isInFlight, lostTo, message: { body, dest, id, src }, received, sent }) => (
              <li key={id} class={received === undefined && !isInFlight ? "lost" : ""}>
                <time>{seconds(sent)}</time>
                <span class="way">{`${src} → ${dest}`}</span>
                <span class="fate">
                  {isInFlight
                    ? "in flight at the end"
                    : received === undefined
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
      {count > 1 && causes.length > 0 && <p>First lost to {lostTo.join("; to ")}.</p>}
      {faults.length > 0 && (
        <details>
          <summary>Faults in force ({faults.length})</summary>
          <ul>
            {faults.map((fault) => (
              <li>{`${period(fault)}: ${fault.description}`}</li>
            ))}
          </ul>
        </details>
      )}
      {Finding.generalStatement(Finding.description(evidence)).map((statement) => (
        <p class="muted">{statement}</p>
      ))}
      {messages.length > 0 && (
        <div class="buttons">
          <button class="small" onClick={show}>
            Show in the diagram
          </button>
          <Copy name="Copy as Mermaid" text={() => sequenceDiagram(evidence)} />
          <Copy name="Copy as ShiViz" text={() => shivizLog(evidence)} />
        </div>
      )}
    </>
  )
}

const period = ({ from, to }: { readonly from: number; readonly to?: number }): string =>
  `${seconds(from)} to ${to === undefined ? "the end" : seconds(to)}`
