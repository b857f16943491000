/** The page of one stored run, and the page of two runs side by side. */
import { useEffect } from "preact/hooks"
import { Chart } from "../../views/Charts.tsx"
import * as Series from "../../data/Series.ts"
import { packedIn, readPage } from "../../data/PageData.ts"
import { unpack } from "../../views/unpack.ts"
import { fromArguments } from "../../../plan/Scenario.ts"
import type { VerdictWord } from "../../../plan/TestReport.ts"
import type { Details } from "../../data/ServerApi.ts"
import { BackLink, type Column, Page, Table, useLoaded } from "./Page.tsx"
import { fileUrl, run, withQuery } from "./Server.ts"

export const RunPage = ({ path }: { readonly path: string }) => {
  const { problem } = useLoaded(() => run(path))
  useEffect(() => void (document.title = path), [])
  return problem.value !== "" ? (
    <section class="card">
      <h1>This run is not there</h1>
      <p>
        The store has no run at <code>{path}</code>. It may have been deleted or moved.
      </p>
      <BackLink />
    </section>
  ) : (
    <div class="whole">
      <nav class="top" aria-label="This run">
        <BackLink />
        <span class="muted path">{path}</span>
        <a class="button" target="shown" href={reportOf(path)}>
          Report
        </a>
        <a class="button" target="shown" href={fileUrl("files", path, "")}>
          Files
        </a>
        <a class="button" href={fileUrl("zip", path)}>
          Download zip
        </a>
        <a class="button primary" href={withQuery("/new", { from: path })}>
          Run again with …
        </a>
      </nav>
      <ReportFrame path={path} name="shown" />
    </div>
  )
}

/** The report of a run, in a frame that isolates it from the outer page. */
const ReportFrame = ({ name, path }: { readonly name?: string; readonly path: string }) => (
  <iframe name={name} title={`Report of ${path}`} src={reportOf(path)} allow="clipboard-write *" />
)

const reportOf = (path: string): string => fileUrl("files", path, "report.html")

/** Two runs: the settings and results in which they differ, and the report of each. */
export const ComparePage = ({ paths }: { readonly paths: ReadonlyArray<string> }) => {
  const { found, problem } = useLoaded(() => Promise.all(paths.map(run)))
  return (
    <Page title="Two runs" problem={problem.value}>
      {found.value !== undefined && <Comparison runs={found.value} />}
      {found.value?.length === 2 && <Together runs={found.value} />}
      <div class="side-by-side">
        {paths.map((path) => (
          <ReportFrame key={path} path={path} />
        ))}
      </div>
    </Page>
  )
}

/** The title, with the program under test if there is one. */
const nameOf = ({ program, strategy, title }: Details): string =>
  strategy === null && program !== null ? `${title}, ${program}` : title

/** The data in the report of a run. */
const load = async (run: Details) => {
  const html = await fetch(reportOf(run.path)).then((response) => response.text())
  return { name: nameOf(run), data: readPage(await unpack(packedIn(html), "gzip")) }
}

/** Both runs in the same charts, from the data of their reports. */
const Together = ({ runs }: { readonly runs: ReadonlyArray<Details> }) => {
  // A run without a report has no data. The frame below says why.
  const { found } = useLoaded(() => Promise.all(runs.map(load)).then(Series.together))
  return found.value === undefined || found.value.length === 0 ? null : (
    <section class="card charts" aria-label="Both runs over time">
      {found.value.map((chart) => (
        <Chart key={chart.title} chart={chart} />
      ))}
    </section>
  )
}

const Comparison = ({ runs }: { readonly runs: ReadonlyArray<Details> }) => {
  const facts = runs.map(factsOf)
  const results = new Set(["found", ...runs.flatMap(({ figures }) => figures.map(({ name }) => name))])
  // Settings come before results.
  const names = [...new Set(facts.flatMap((known) => [...known.keys()]))].toSorted(
    (left, right) => Number(results.has(left)) - Number(results.has(right))
  )
  const { alike, different = [] } = Object.groupBy(names, (name) =>
    facts.every((known) => known.get(name) === facts[0]!.get(name)) ? "alike" : "different"
  )
  const columns: ReadonlyArray<Column<string>> = [
    { name: <span class="hidden">What</span>, class: "muted", show: (name) => name },
    ...runs.map((run, index) => ({
      name: (
        <>
          <a href={withQuery("/run", { path: run.path })}>{nameOf(run)}</a> <VerdictBadge verdict={run.verdict} />
        </>
      ),
      show: (name: string) => facts[index]!.get(name) ?? "–"
    }))
  ]
  return (
    <section class="card">
      <Table class="comparison" columns={columns} rows={different} />
      {alike && (
        <p class="muted">The same in both: {alike.map((name) => `${name} ${facts[0]!.get(name)}`).join(", ")}.</p>
      )}
    </section>
  )
}

/** The settings and results of a run, in the order in which they are shown. */
const factsOf = (details: Details): ReadonlyMap<string, string> => {
  const { challenge, figures, host, nemesis, nodeCount, problems, program, seed, strategy, workload } = details
  const { flags } = fromArguments(details.arguments ?? [])
  return new Map(
    [
      ["challenge", challenge ?? workload],
      ["strategy", strategy ?? program],
      ["host", host],
      ["seed", seed],
      ["nodes", nodeCount],
      ["faults", nemesis.join(", ") || (details.arguments === null ? null : "none")],
      ...Object.entries(flags).filter(([name]) => !["strategy", "seed", "node-count", "nemesis"].includes(name)),
      ...figures.map(({ name, text }) => [name, text]),
      ["found", [...new Set(problems.map(({ name }) => name))].join(", ")]
    ].flatMap(([name, value]) => (value === null || value === "" ? [] : [[String(name), String(value)] as const]))
  )
}

const signs: { readonly [verdict in VerdictWord]: string } = {
  valid: "✓",
  "over limit": "▲",
  unknown: "?",
  invalid: "✕",
  "no verdict": "–"
}

/** A verdict as a word with a sign, so that readers do not depend on its colour. */
export const VerdictBadge = ({ verdict }: { readonly verdict: VerdictWord }) => (
  <span class={`badge ${verdict === "valid" ? "good" : verdict === "no verdict" ? "muted" : "bad"}`}>
    <span aria-hidden="true">{signs[verdict]}</span> {verdict}
  </span>
)
