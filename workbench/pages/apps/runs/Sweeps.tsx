/** The list of sweeps, and the page of a sweep: its findings by fault, and the distributions of its figures. */
import { percent, quoted } from "../../../plan/Text.ts"
import { CommandLine } from "../../views/Copy.tsx"
import { histogram } from "../../data/Series.ts"
import type { Distribution, Finding, Sweep, SweepDetails } from "../../data/ServerApi.ts"
import { type Column, number, Page, Table, Time, useLoaded } from "./Page.tsx"
import { sweep, sweeps, withQuery } from "./Server.ts"

/** All sweeps, with one table for each challenge. */
export const SweepsPage = () => {
  const { found, problem } = useLoaded(sweeps)
  return (
    <Page title="Sweeps" problem={problem.value}>
      <h1>Sweeps</h1>
      {found.value?.length === 0 && (
        <section class="card">
          There is no sweep here yet. Start one with <code>npx glomers sweep 3c --seeds 1..1000</code>.
        </section>
      )}
      {[...Map.groupBy(found.value ?? [], ({ challenge }) => challenge)].map(([challenge, alike]) => (
        <section key={challenge} class="card scrolls">
          <h2>{challenge}</h2>
          <Table class="findings" columns={columnsOf(alike)} rows={alike} />
        </section>
      ))}
    </Page>
  )
}

/** The columns of a list of sweeps, including a column for each anomaly that any sweep found. */
const columnsOf = (sweeps: ReadonlyArray<Sweep>): ReadonlyArray<Column<Sweep>> => [
  { name: "Strategy", show: ({ path, strategy }) => <a href={withQuery("/sweep", { path })}>{strategy}</a> },
  { name: "Faults", show: ({ faults }) => faults.join(", ") || "none" },
  {
    name: "Seeds",
    class: "number",
    show: ({ runs, seeds }) => (
      <>
        {number(runs)}
        {runs < seeds && <span class="muted"> of {number(seeds)}</span>}
      </>
    )
  },
  { name: "Valid", class: "number", show: ({ runs, valid }) => (runs === 0 ? "–" : percent(valid, runs)) },
  ...[...new Set(sweeps.flatMap(({ findings }) => findings.map(({ name }) => name)))].map((name) => ({
    name,
    class: "number",
    show: ({ findings, runs }: Sweep) => {
      const found = findings.find((finding) => finding.name === name)
      return found === undefined ? "–" : <span class="bad">{percent(found.runs, runs)}</span>
    }
  })),
  { name: "Msgs/op", class: "number", show: ({ messagesPerOperation }) => messagesPerOperation },
  { name: "When", class: "muted", show: ({ began }) => <Time millis={began} style="short" /> }
]

/** One sweep: its anomalies with seeds that reproduce them, and its figures. */
export const SweepPage = ({ path }: { readonly path: string }) => {
  const { found, problem } = useLoaded(
    () => sweep(path),
    ({ runs, seeds }) => runs < seeds
  )
  return (
    <Page title="A sweep" back={<a href="/sweeps">← All sweeps</a>} problem={problem.value}>
      {found.value !== undefined && <Whole sweep={found.value} />}
    </Page>
  )
}

const Whole = ({ sweep }: { readonly sweep: SweepDetails }) => {
  const { challenge, faults, figures, firstSeed, runs, seconds, seeds, strategy, unjudged, unknown, valid } = sweep
  // The default search depends on the number of seeds.
  const again = [...sweep.arguments, ...(sweep.arguments.includes("--search") ? [] : ["--search", "random"])]
  const range = `${firstSeed}..${firstSeed + seeds - 1}`
  // A run without a verdict has no figures.
  const judged = runs - unjudged
  const varied = figures.filter(({ counts }) => counts.length > 1)
  const constant = figures.filter(({ counts }) => counts.length === 1)
  return (
    <>
      <h1>
        {challenge} <span class="muted">{strategy}</span>
      </h1>
      <p class="muted">
        <CommandLine text={quoted(["npx", "glomers", "sweep", ...again, "--seeds", range, ...sweep.programWords])} />
      </p>
      <dl class="facts">
        <Fact name="Seeds" value={runs < seeds ? `${number(runs)} of ${number(seeds)}` : number(runs)} />
        {runs > 0 && <Fact name="Valid" value={percent(valid, runs)} />}
        {runs > 0 && <Fact name="Not valid" value={number(runs - valid - unknown - unjudged)} />}
        {unknown > 0 && <Fact name="Unknown" value={number(unknown)} />}
        {unjudged > 0 && <Fact name="Could not run" value={number(unjudged)} />}
        <Fact name="Faults" value={faults.join(", ") || "none"} />
        {seconds > 0 && <Fact name="Took" value={`${rounded(seconds)} s, ${rounded(runs / seconds)} a second`} />}
      </dl>
      {runs < seeds && (
        <p role="status">
          <progress aria-label="Seeds that are done" max={seeds} value={runs} /> It goes on, or was interrupted: the
          same command with <code>--resume</code> does the rest.
        </p>
      )}
      {sweep.findings.length > 0 && <Findings sweep={sweep} />}
      {figures.length > 0 && (
        <section class="card">
          <h2>Figures of {judged === 1 ? "1 run" : `${number(judged)} runs`}</h2>
          <div class="charts">
            {varied.map((figure) => (
              <DistributionChart key={figure.name} figure={figure} />
            ))}
          </div>
          {constant.length > 0 && (
            <p class="muted">
              The same in every run: {constant.map(({ median, name }) => `${name} ${median}`).join("; ")}.
            </p>
          )}
        </section>
      )}
    </>
  )
}

/** A figure with three digits, so that a slow sweep does not have the speed 0. */
const rounded = (value: number): string => value.toLocaleString("en", { maximumSignificantDigits: 3 })

const Fact = ({ name, value }: { readonly name: string; readonly value: string }) => (
  <div>
    <dt>{name}</dt>
    <dd>{value}</dd>
  </div>
)

/** One row for each anomaly, and one column for each fault that was in force. */
const Findings = ({ sweep }: { readonly sweep: SweepDetails }) => {
  const faults = [...new Set(sweep.findings.flatMap((finding) => Object.keys(finding.faults)))]
  const formOf = (seed: number) =>
    withQuery("/new", { sweep: sweep.path, command: quoted([...sweep.arguments, "--seed", String(seed)]) })
  const columns: ReadonlyArray<Column<Finding>> = [
    {
      name: "What",
      show: ({ name, run }) => (
        <>
          <strong>{name}</strong> {run !== null && <a href={withQuery("/run", { path: run })}>report</a>}
        </>
      )
    },
    {
      name: "Runs",
      class: "number",
      show: ({ runs }) => (
        <>
          {number(runs)} <span class="muted">{percent(runs, sweep.runs)}</span>
        </>
      )
    },
    ...faults.map((fault) => ({
      name: fault === "none" ? "without a fault" : `during ${fault}`,
      class: "number",
      show: (finding: Finding) => (finding.faults[fault] === undefined ? "–" : number(finding.faults[fault]))
    })),
    {
      name: "Run a seed again",
      class: "seeds",
      show: ({ runs, seeds }) => (
        <>
          {seeds.map((seed) => (
            <a href={formOf(seed)}>{seed}</a>
          ))}
          {runs > seeds.length && <span class="muted">…</span>}
        </>
      )
    }
  ]
  return (
    <section class="card scrolls found">
      <h2>Found</h2>
      <Table class="findings" columns={columns} rows={sweep.findings} />
    </section>
  )
}

const DistributionChart = ({ figure: { counts, median, name, p95, p99 } }: { readonly figure: Distribution }) => {
  // Few runs in many bars would look random.
  const total = counts.reduce((sum, [, runs]) => sum + runs, 0)
  const { from, runs, width } = histogram(counts, Math.min(40, Math.ceil(2 * Math.sqrt(total))))
  const most = Math.max(...runs)
  const bars = runs.map((count, part) => `M${part + 0.05} 1v${-count / most}h.9V1z`).join("")
  return (
    <div>
      <h3>{name}</h3>
      <svg class="bars" viewBox={`0 0 ${runs.length} 1`} preserveAspectRatio="none" aria-hidden="true">
        <path d={bars} />
      </svg>
      <p class="ends muted">
        <span>{from[0]}</span>
        <span>{Number((from.at(-1)! + width).toPrecision(6))}</span>
      </p>
      <p class="muted words">
        median {median}, 95 % up to {p95}, 99 % up to {p99}, from {counts[0]![0]} to {counts.at(-1)![0]}
      </p>
    </div>
  )
}
