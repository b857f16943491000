/** The list of stored runs, with filters and two runs to compare, and the tests that were started from this page. */
import { computed, type Signal, signal, useSignal } from "@preact/signals"
import { useEffect } from "preact/hooks"
import { counted } from "../../../plan/Text.ts"
import type { LiveTest, ListedRun, Runs } from "../../data/ServerApi.ts"
import { type Column, listKey, number, Table, Time } from "./Page.tsx"
import { VerdictBadge } from "./RunPage.tsx"
import { runs, stop, tests, withQuery } from "./Server.ts"

/** Fields by which runs are filtered. An empty text matches every run. */
const fields = ["verdict", "challenge", "workload", "strategy"] as const

/** `text` is searched for in everything that a row shows. */
type Filter = Readonly<Record<(typeof fields)[number] | "seed" | "text", string>>

/** The filter is part of the address, so that it can be bookmarked and sent. */
const filterFrom = (query: string): Filter => {
  const given = new URLSearchParams(query)
  return Object.fromEntries([...fields, "seed", "text"].map((name) => [name, given.get(name) ?? ""])) as Filter
}

const matches = (run: ListedRun, { seed, text, ...chosen }: Filter): boolean =>
  fields.every((field) => chosen[field] === "" || run[field] === chosen[field]) &&
  (seed === "" || String(run.seed) === seed.trim()) &&
  (text.toLowerCase().match(/\S+/g) ?? []).every((word) => textOf(run).includes(word))

const textOf = ({ challenge, found, nemesis, path, program, strategy, verdict }: ListedRun): string =>
  [path, challenge, strategy, program, verdict, ...nemesis, ...found].join(" ").toLowerCase()

const byName = new Intl.Collator("en", { numeric: true }).compare

const stored = signal<Runs | undefined>(undefined)
/** Why the runs could not be loaded, and why the tests could not; empty if they were loaded. */
const runsProblem = signal("")
const testsProblem = signal("")
const problem = computed(() => testsProblem.value || runsProblem.value)
const filter = signal(filterFrom(location.search))
const query = computed(() => `${new URLSearchParams(Object.entries(filter.value).filter(([, text]) => text !== ""))}`)
const shown = computed(() => (stored.value?.runs ?? []).filter((run) => matches(run, filter.value)))
/** The runs that are ticked for a comparison. They are part of the address too, so that Back keeps them. */
const chosen = signal<ReadonlyArray<string>>(new URLSearchParams(location.search).getAll("path"))
const compared = computed(() => new URLSearchParams(chosen.value.map((path) => ["path", path])))
const liveTests = signal<ReadonlyArray<LiveTest>>([])

const loader =
  <A,>(request: () => Promise<A>, data: Signal<A>, failure: Signal<string>) =>
  (): Promise<unknown> =>
    request().then(
      (found) => {
        data.value = found
        failure.value = ""
      },
      ({ message }: Error) => (failure.value = message)
    )

const load = loader(runs, stored, runsProblem)
const loadTests = loader(tests, liveTests, testsProblem)

/** The page polls, because a browser keeps only six connections to a server, for all its tabs together. */
const followTests = (): void =>
  void loadTests().then(() => setTimeout(followTests, liveTests.value.some(isGoing) ? 200 : 1000))

/** Cancels or dismisses tests on a click. The second click of a double click would hit the button of another test. */
const stopping =
  (stopped: ReadonlyArray<LiveTest>) =>
  ({ detail: clicks }: MouseEvent): void =>
    clicks > 1 ? undefined : stopped.forEach(({ id }) => void stop(id).then(loadTests, loadTests))

const begin = () => {
  document.title = "Runs"
  followTests()
  // The list is loaded now, when a test of a page has ended, and when the user returns from a terminal.
  computed(() => liveTests.value.flatMap((test) => (isGoing(test) ? [] : [test.id])).join()).subscribe(load)
  addEventListener("focus", load)
  computed(() => [query.value, `${compared.value}`].filter(Boolean).join("&")).subscribe((text) => {
    const address = text === "" ? "/" : `/?${text}`
    history.replaceState(null, "", address)
    sessionStorage.setItem(listKey, address)
  })
}

export const RunsPage = () => {
  useEffect(begin, [])
  const all = stored.value?.runs ?? []
  return (
    <>
      <header class="top">
        <h1>Runs{stored.value && <span class="muted"> in {stored.value.store}</span>}</h1>
        <a class="button primary" href="/new">
          Run a test
        </a>
      </header>
      {problem.value !== "" && (
        <p class="bad" role="alert">
          {problem.value}
        </p>
      )}
      <LiveTests />
      {stored.value !== undefined && all.length === 0 ? (
        <section class="card">
          There is no run here yet: <a href="/new">run a test</a>, or start one with <code>npx glomers test 3b</code>.
        </section>
      ) : (
        <>
          <Filters all={all} />
          <RunTable runs={shown.value} />
        </>
      )}
    </>
  )
}

const Filters = ({ all }: { readonly all: ReadonlyArray<ListedRun> }) => {
  const set = (name: keyof Filter) => (event: Event) => {
    const { value } = event.currentTarget as HTMLInputElement | HTMLSelectElement
    filter.value = { ...filter.value, [name]: value }
  }
  return (
    <form class="filters" role="search" onSubmit={(event) => event.preventDefault()}>
      {fields.map((field) => (
        <label key={field}>
          {field[0]!.toUpperCase() + field.slice(1)}
          <select value={filter.value[field]} onChange={set(field)}>
            <option value="">all</option>
            {[...new Set(all.flatMap((run) => run[field] ?? []))].toSorted(byName).map((value) => (
              <option key={value}>{value}</option>
            ))}
          </select>
        </label>
      ))}
      <label>
        Seed
        <input type="text" inputMode="numeric" size={6} value={filter.value.seed} onInput={set("seed")} />
      </label>
      <label class="row">
        Search
        <input type="search" placeholder="flood partition" value={filter.value.text} onInput={set("text")} />
      </label>
      <p class="muted" role="status">
        {number(shown.value.length)} of {number(all.length)} runs
      </p>
      {query.value !== "" && (
        <button type="button" onClick={() => (filter.value = filterFrom(""))}>
          Show all
        </button>
      )}
      {chosen.value.length === 1 && <p class="chosen-runs">Choose another run to compare it with.</p>}
      {chosen.value.length === 2 && (
        <p class="chosen-runs">
          <a class="button primary" href={`/compare?${compared.value}`}>
            Compare the two
          </a>
        </p>
      )}
    </form>
  )
}

/** Rows are shown in steps, because thousands of rows would keep the browser busy. */
const step = 100

const RunTable = ({ runs }: { readonly runs: ReadonlyArray<ListedRun> }) => {
  const count = useSignal(step)
  const left = runs.length - count.value
  return (
    <>
      <Table class="runs" columns={columns} rows={runs.slice(0, count.value)} />
      {left > 0 && (
        <button class="more" onClick={() => (count.value += step)}>
          Show {Math.min(step, left)} more of {number(left)}
        </button>
      )}
    </>
  )
}

/** A figure without its limit: the verdict shows whether the limit was kept. */
const figureOf = ({ figures }: ListedRun, name: string, digits: number): string | undefined => {
  const text = figures.find((figure) => figure.name === name)?.text
  return text && Number.parseFloat(text).toFixed(digits)
}

const nameOf = ({ challenge, path, workload }: ListedRun): string => challenge ?? workload ?? path

const columns: ReadonlyArray<Column<ListedRun>> = [
  {
    name: <span class="hidden">Compare</span>,
    show: (run) => (
      <input
        type="checkbox"
        aria-label={`Compare ${[nameOf(run), run.strategy ?? run.program].filter(Boolean).join(" ")}, ${run.path}`}
        checked={chosen.value.includes(run.path)}
        onChange={({ currentTarget }) => {
          const others = chosen.value.filter((other) => other !== run.path)
          chosen.value = currentTarget.checked ? [...others, run.path].slice(-2) : others
        }}
      />
    )
  },
  {
    name: "Run",
    class: "name",
    show: (run) => (
      <>
        <a href={withQuery("/run", { path: run.path })}>
          <strong>{nameOf(run)}</strong> {run.strategy ?? run.program}
        </a>
        {run.seed !== null && <span class="muted whole-word"> seed {run.seed}</span>}
      </>
    )
  },
  { name: "Verdict", class: "verdict", show: ({ verdict }) => <VerdictBadge verdict={verdict} /> },
  { name: "What went wrong", show: ({ found }) => found.join(", ") },
  {
    name: "Faults",
    show: ({ nemesis }) => nemesis.map((name, index) => [index > 0 && ", ", <span class="whole-word">{name}</span>])
  },
  { name: "Nodes", class: "number", show: ({ nodeCount }) => nodeCount },
  { name: "Msgs/op", class: "number", show: (run) => figureOf(run, "msgs/op", 2) },
  { name: "Median ms", class: "number", show: (run) => figureOf(run, "median ms", 0) },
  { name: "When", class: "when", show: ({ began }) => began !== null && <Time millis={began} style="medium" /> }
]

const LiveTests = () => {
  const all = liveTests.value
  const going = all.filter(isGoing)
  return all.length === 0 ? null : (
    <section class="card" aria-label="Tests started here">
      <ul class="live">
        {all.map((test) => (
          <LiveRow key={test.id} test={test} />
        ))}
      </ul>
      {all.length > 2 && (
        <div class="buttons">
          <button onClick={stopping(going.length > 0 ? going : all)}>
            {going.length > 0 ? "Cancel all" : "Dismiss all"}
          </button>
        </div>
      )}
    </section>
  )
}

const isGoing = ({ state }: LiveTest): boolean => state === "running" || state === "waiting"

const LiveRow = ({ test }: { readonly test: LiveTest }) => {
  const { command, problem, progress, remarks, run, state, timeLimit, title } = test
  const { seconds, smallest } = progress
  const isRunning = state === "running"
  const action = isGoing(test) ? "Cancel" : "Dismiss"
  return (
    <li>
      <div>
        <strong>{title}</strong> <code class="muted">{command}</code>
        {remarks.map((remark) => (
          <p key={remark}>Note: {remark}.</p>
        ))}
        {problem !== undefined && <p class="bad">{problem}</p>}
      </div>
      <div class="state">
        {isRunning && smallest === undefined && (
          <progress aria-label={`${title} runs`} max={timeLimit} value={Math.min(seconds, timeLimit)} />
        )}
        {isRunning && ` ${progressInWords(progress)}`}
        {/* Only the outcome is announced: a screen reader would never stop reading figures that keep changing. */}
        <span role="status">
          {run !== undefined && <VerdictBadge verdict={run.verdict} />}
          {state === "waiting" && "waits for its turn"}
          {state === "cancelled" && "cancelled"}
          {state === "failed" && run === undefined && "could not run"}
        </span>{" "}
        {run !== undefined && <a href={withQuery("/run", { path: run.path })}>Open the report</a>}
      </div>
      <button aria-label={`${action} ${title}`} onClick={stopping([test])}>
        {action}
      </button>
    </li>
  )
}

const progressInWords = ({ messages, operations, seconds, smallest }: LiveTest["progress"]): string =>
  smallest === undefined
    ? `${seconds.toFixed(1)} s, ${number(operations)} operations, ${number(messages)} messages`
    : `shrinking: still fails with ${counted(smallest.operations, "operation")} (${number(smallest.tried)} tried)`
