/** The list of stored runs, with filters and two runs to compare, and the tests that were started from this page. */
import { computed, effect, signal, useSignal } from "@preact/signals"
import { useEffect } from "preact/hooks"
import type { LiveTest, Run, Runs } from "./Api.ts"
import { type Column, rememberList, Table } from "./Page.tsx"
import { VerdictBadge } from "./Run.tsx"
import { isAlone, listen, liveTests, runs, stop } from "./Server.ts"

/** Fields by which runs are filtered. An empty text matches every run. */
const fields = ["verdict", "challenge", "workload", "strategy"] as const

type Field = (typeof fields)[number]

/** `text` is searched for in everything that a row shows. */
type Filter = Readonly<Record<Field | "seed" | "text", string>>

/** The filter is part of the address, so that it can be bookmarked and sent. */
const filterFrom = (query: URLSearchParams): Filter => {
  const entries = [...fields, "seed", "text"].map((name) => [name, query.get(name) ?? ""])
  return Object.fromEntries(entries) as Filter
}

/** The query of a filter, without empty fields. */
const queryOf = (filter: Filter): string =>
  new URLSearchParams(Object.entries(filter).filter(([, value]) => value !== "")).toString()

/** The runs that match a filter. */
const matching = (runs: ReadonlyArray<Run>, filter: Filter): ReadonlyArray<Run> => {
  const words = filter.text.toLowerCase().split(/\s+/).filter(Boolean)
  return runs.filter(
    (run) =>
      fields.every((field) => filter[field] === "" || run[field] === filter[field]) &&
      (filter.seed === "" || String(run.seed) === filter.seed.trim()) &&
      words.every((word) => textOf(run).includes(word))
  )
}

const textOf = ({ challenge, found, nemesis, path, program, strategy, verdict }: Run): string =>
  [path, challenge, strategy, program, verdict, ...nemesis, ...found].join(" ").toLowerCase()

/** The values of a field that occur, in order. */
const valuesOf = (runs: ReadonlyArray<Run>, field: Field): ReadonlyArray<string> =>
  [...new Set(runs.flatMap((run) => run[field] ?? []))].toSorted((left, right) =>
    left.localeCompare(right, "en", { numeric: true })
  )

const stored = signal<Runs | undefined>(undefined)
const problem = signal("")
const filter = signal(filterFrom(new URLSearchParams(location.search)))
const shown = computed(() => matching(stored.value?.runs ?? [], filter.value))
const chosen = signal<ReadonlyArray<string>>([])

const load = () =>
  runs().then(
    (found) => {
      stored.value = found
      problem.value = ""
    },
    ({ message }: Error) => {
      problem.value = message
    }
  )

/** The number of tests from this page that have been stored. The list is loaded again whenever it grows. */
const storedHere = computed(() => liveTests.value.filter(({ run }) => run !== undefined).length)

const begin = () => {
  listen()
  document.title = "Runs"
  effect(() => {
    void storedHere.value
    void load()
  })
  effect(() => {
    const query = queryOf(filter.value)
    const address = query === "" ? "/" : `/?${query}`
    history.replaceState(null, "", address)
    rememberList(address)
  })
  // Runs may have been added from elsewhere in the meantime.
  addEventListener("focus", () => void load())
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
      {problem.value !== "" && <p role="alert">{problem.value}</p>}
      {isAlone.value && (
        <p class="bad" role="alert">
          The server does not answer. Start <code>glomers serve</code> again to go on from here.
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

const Filters = ({ all }: { readonly all: ReadonlyArray<Run> }) => {
  const set = (name: keyof Filter) => (event: Event) => {
    const { value } = event.currentTarget as HTMLInputElement | HTMLSelectElement
    filter.value = { ...filter.value, [name]: value }
  }
  const [left, right] = chosen.value
  return (
    <form class="filters" role="search" onSubmit={(event) => event.preventDefault()}>
      {fields.map((field) => (
        <label key={field}>
          {field[0]!.toUpperCase() + field.slice(1)}
          <select value={filter.value[field]} onChange={set(field)}>
            <option value="">all</option>
            {valuesOf(all, field).map((value) => (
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
        {shown.value.length.toLocaleString("en")} of {all.length.toLocaleString("en")} runs
      </p>
      {queryOf(filter.value) !== "" && (
        <button type="button" onClick={() => (filter.value = filterFrom(new URLSearchParams()))}>
          Show all
        </button>
      )}
      {left !== undefined && (
        <p class="chosen-runs">
          {right === undefined ? (
            "Choose another run to compare it with."
          ) : (
            <a
              class="button primary"
              href={`/compare?${new URLSearchParams(chosen.value.map((path) => ["path", path]))}`}
            >
              Compare the two
            </a>
          )}
        </p>
      )}
    </form>
  )
}

/** Rows are shown in steps, because thousands of rows would keep the browser busy. */
const step = 100

const RunTable = ({ runs }: { readonly runs: ReadonlyArray<Run> }) => {
  const count = useSignal(step)
  const left = runs.length - count.value
  return (
    <>
      <Table class="runs" columns={columns} rows={runs.slice(0, count.value)} />
      {left > 0 && (
        <button class="more" onClick={() => (count.value += step)}>
          Show {Math.min(step, left)} more of {left.toLocaleString("en")}
        </button>
      )}
    </>
  )
}

/** A figure without its limit: the verdict shows whether the limit was kept. */
const figureOf =
  (name: string, digits: number) =>
  ({ figures }: Run): string | undefined => {
    const text = figures.find((figure) => figure.name === name)?.text
    return text && Number.parseFloat(text).toFixed(digits)
  }

const nameOf = ({ challenge, path, workload }: Run): string => challenge ?? workload ?? path

const columns: ReadonlyArray<Column<Run>> = [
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
        <a href={`/run?${new URLSearchParams({ path: run.path })}`}>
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
  { name: "Msgs/op", class: "number", show: figureOf("msgs/op", 2) },
  { name: "Median ms", class: "number", show: figureOf("median ms", 0) },
  {
    name: "When",
    class: "when",
    show: ({ began }) => began !== null && <time dateTime={new Date(began).toISOString()}>{dates.format(began)}</time>
  }
]

const dates = new Intl.DateTimeFormat("en", { dateStyle: "medium", timeStyle: "medium", hourCycle: "h23" })

const LiveTests = () => {
  const tests = liveTests.value
  return tests.length === 0 ? null : (
    <section class="card" aria-label="Tests started here">
      <ul class="live">
        {tests.map((test) => (
          <li key={test.id}>
            <LiveRow test={test} />
          </li>
        ))}
      </ul>
      {tests.length > 2 && (
        <div class="buttons">
          <button onClick={() => tests.forEach(({ id }) => void stop(id))}>
            {tests.some(isGoing) ? "Cancel all" : "Dismiss all"}
          </button>
        </div>
      )}
    </section>
  )
}

const isGoing = ({ state }: LiveTest): boolean => state === "running" || state === "waiting"

const LiveRow = ({ test }: { readonly test: LiveTest }) => {
  const { command, id, problem, progress, run, state, timeLimit, title } = test
  const action = isGoing(test) ? "Cancel" : "Dismiss"
  return (
    <>
      <div>
        <strong>{title}</strong> <code class="muted">{command}</code>
        {problem !== undefined && <p class="bad">{problem}</p>}
      </div>
      <div class="state">
        {state === "running" && (
          <>
            <progress aria-label={`${title} runs`} max={timeLimit} value={Math.min(progress.seconds, timeLimit)} />{" "}
            {progress.seconds.toFixed(1)} s, {progress.operations.toLocaleString("en")} operations,{" "}
            {progress.messages.toLocaleString("en")} messages
          </>
        )}
        {/* Only the outcome is announced: a screen reader would never stop reading figures that keep changing. */}
        <span role="status">
          {run !== undefined && <VerdictBadge verdict={run.verdict} />}
          {state === "waiting" && "waits for its turn"}
          {state === "cancelled" && "cancelled"}
          {state === "failed" && "could not run"}
        </span>{" "}
        {run !== undefined && <a href={`/run?${new URLSearchParams({ path: run.path })}`}>Open the report</a>}
      </div>
      <button aria-label={`${action} ${title}`} onClick={() => void stop(id)}>
        {action}
      </button>
    </>
  )
}
