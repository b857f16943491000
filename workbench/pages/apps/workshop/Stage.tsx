/**
 * The stage, the right half of the workshop: the verdict and its reason, and below them the strip of a failure, or else
 * the cluster. A click on a link or a node of the cluster breaks it, and the run is repeated.
 */
import type { ComponentChildren } from "preact"
import { useMemo } from "preact/hooks"
import * as Finding from "../../../checkers/findings/Finding.ts"
import * as Troubles from "../../../data/Troubles.ts"
import type { PageData } from "../../data/PageData.ts"
import { ClusterView } from "../../views/ClusterView.tsx"
import type { Moment, Said } from "../../data/Moment.ts"
import * as Wiring from "../../data/Wiring.ts"
import * as Player from "../../views/Player.tsx"
import { Timetable } from "../../views/Timetable.tsx"
import type { Mark } from "../../data/Strip.ts"
import { StepsView } from "../../views/StepsView.tsx"
import { adviceOn, errorOf } from "./advice.ts"
import type { Judged } from "./Answer.ts"
import * as Playback from "./Playback.ts"
import { Finish } from "./Finish.tsx"
import { Log, Searched } from "./Searched.tsx"
import * as Session from "./Session.ts"
import * as Saved from "./Saved.ts"
import { ids, ownLimitOf, tasks } from "./tasks.ts"
import { OwnTrial } from "./Trials.tsx"

export const Stage = () => {
  const now = Session.view.value
  const progress = Session.progress.value
  if (now.kind === "replay") {
    return <WholeRun run={now.run} from={now.from} />
  }
  if (now.kind === "judged") {
    return <JudgedRun run={now.run} />
  }
  const ending = Session.ending.value
  // The result that came with a link needs no run, so even an old browser shows it.
  if (neededBrowsers !== undefined && (now.kind !== "idle" || ending === undefined)) {
    return <Scene headline={[{ text: "This browser is too old.", isBad: true }]} reason={<p>{neededBrowsers}</p>} />
  }
  if (now.kind === "refused") {
    return <Scene headline={[{ text: now.headline, isBad: true }]} reason={<p>{now.text}</p>} />
  }
  if (now.kind === "failed") {
    return (
      <Scene headline={[{ text: "Your program stopped.", isBad: true }]} reason={<Reason text={now.text} />}>
        <div>
          <OwnTrial />
          <Log lines={now.log} />
        </div>
        <Help />
      </Scene>
    )
  }
  if (ending !== undefined && progress === undefined) {
    return (
      <Scene {...ending} reason={<p>This is how it ended for the author of this program. Run it to see why.</p>}>
        <button class="main" onClick={() => Session.run()}>
          Run it
        </button>
      </Scene>
    )
  }
  const isAlone = nodesOf(Session.place.value).length === 1
  const text = isAlone ? "It knows nothing yet." : "Nobody knows anything yet."
  const start = "Press Run. Each node gets a copy of your program, and clients begin to talk to them."
  return (
    <Scene
      headline={[{ text: progress === undefined ? text : "Running.", isBad: false }]}
      reason={<p>{progress === undefined ? start : inWords(progress)}</p>}
    />
  )
}

/** The sentence that names the supported browsers, if the check in `page.html` has found this browser too old. */
const neededBrowsers = document.querySelector("#too-old:not([hidden]) span")?.textContent

const inWords = (now: NonNullable<typeof Session.progress.value>): string =>
  now === "judging"
    ? "The checker looks at every answer."
    : now.smallest !== undefined
      ? `Looking for the smallest run: ${now.smallest.operations} operations are enough, ${now.smallest.tried} runs were tried.`
      : `${now.seconds.toFixed(1)} seconds of the cluster’s time, ${now.messages} messages.`

/** The names of the nodes that a test has. */
export const nodesOf = (place: Saved.Place): ReadonlyArray<string> =>
  place.flags["nodes"]?.split(",") ??
  Array.from({ length: Number(Saved.flagOf(place, "node-count") ?? 5) }, (_, index) => `n${index}`)

/** The cluster before a run: the grid if nodes are told their neighbours, or else all links and the store. */
const wiringOf = (place: Saved.Place): Wiring.Wiring => {
  const [nodes, store] = [nodesOf(place), tasks[place.id]?.store]
  return place.id.startsWith("3") ? Wiring.grid(nodes) : Wiring.complete(nodes, store === undefined ? [] : [store])
}

interface SceneProps {
  readonly headline: ReadonlyArray<Said>
  readonly run?: Judged
  readonly reason?: ComponentChildren
  readonly moment?: Moment
  /** Present during a replay. */
  readonly player?: Player.Player
  /** Takes the place of the cluster. */
  readonly strip?: ComponentChildren
  readonly timeline?: ComponentChildren
  /** Buttons for the next step. */
  readonly children?: ComponentChildren
}

/** The layout of the stage, which all views share. */
const Scene = ({ children, headline, moment = {}, player, reason, run, strip, timeline }: SceneProps) => {
  const place = Session.place.value
  const wiring = useMemo(() => (run ? Wiring.used(run.data) : wiringOf(place)), [run, place])
  const done = Saved.interventionsOf(place.flags)
  /** Breaks a link or a node at the time that is shown, or else a third into the run. Another click undoes that. */
  const toggle = (names: ReadonlyArray<string>, isBroken: boolean) => {
    const [target, time] = [names.join(" "), player?.time]
    const [strike, end] = names.length === 1 ? ["crash", "restart"] : ["cut", "heal"]
    const seconds = Number(Saved.flagOf(place, "time-limit") ?? 60)
    const isShown = time !== undefined && time < seconds * 1e6
    // One microsecond later, because the events on screen have already happened.
    const at = isShown ? (Math.floor(time) + 1) / 1e6 : Number((seconds / 3).toFixed(2))
    const others = done.filter(
      (text) => ![`${strike} ${target}`, `${end} ${target}`].includes(text.replace(/^\S+ /, ""))
    )
    const deeds =
      !isShown && others.length < done.length
        ? others
        : [...done, `${at} ${isShown && isBroken ? end : strike} ${target}`]
    Session.change(Saved.withInterventions(place, deeds), at * 1e6)
  }
  return (
    <>
      {Session.isOutdated.value && (
        <p class="outdated" role="status">
          <b>This result is old.</b> The editor has another program now. Press Run to test it.
        </p>
      )}
      <div class="verdict">
        <div role="status">
          <h2>
            <Player.Headline said={headline} />
          </h2>
        </div>
        {Session.progress.value !== undefined ? (
          <button class="small" onClick={Session.stop}>
            Stop
          </button>
        ) : (
          player !== undefined && <Player.PlayButton player={player} isSmall />
        )}
      </div>
      <div class="reason">{reason}</div>
      {strip ?? (
        <div class="cluster">
          <ClusterView wiring={wiring} moment={moment} onPress={wiring.nodes.length > 1 ? toggle : undefined} />
        </div>
      )}
      {timeline}
      <div class="next">{children}</div>
      <Done />
    </>
  )
}

/** The visitor's cuts and crashes, each with a button to undo it. */
const Done = () => {
  const place = Session.place.value
  const done = Saved.interventionsOf(place.flags)
  return done.length === 0 ? null : (
    <ul class="done" aria-label="What you did to the cluster">
      {done.map((text, index) => (
        <li key={text}>
          {text.replace(/^([\d.]+) (.*)/, (_, at, what) => `${what} at ${Number(Number(at).toFixed(2))} s`)}{" "}
          <button
            class="small"
            aria-label={`Take back ${text}`}
            onClick={() => Session.change(Saved.withInterventions(place, done.toSpliced(index, 1)))}
          >
            ×
          </button>
        </li>
      ))}
    </ul>
  )
}

/** The film of the whole run. */
const WholeRun = ({ from, run }: { readonly run: Judged; readonly from: number }) => {
  const judge = () => (Session.view.value = { kind: "judged", run })
  const { film, message, moment, player, step } = Playback.usePlayback(run, from, judge)
  const { speed, followed } = Playback
  const now = (player.time / 1e6).toFixed(3)
  const seconds = run.mainMicros / 1e6
  return (
    <Scene
      headline={[{ text: player.isPlaying ? "Running." : `At ${now} s.`, isBad: false }]}
      run={run}
      moment={moment}
      player={player}
      timeline={
        <Timetable film={film} time={player.time}>
          <input
            type="range"
            min={0}
            max={film.end}
            step="any"
            value={player.time}
            aria-label="Time of the run"
            aria-valuetext={`${now} seconds`}
            onInput={({ currentTarget }) => player.moveTo(Number(currentTarget.value))}
          />
        </Timetable>
      }
    >
      <p>
        {message ??
          `${run.data.messages.id.length} messages in ${seconds} ${seconds === 1 ? "second" : "seconds"} of the cluster’s time.${official(run)}`}
      </p>
      <div class="film">
        <button class="small" aria-label="Message before" title="Comma" onClick={() => step(-1)}>
          ‹
        </button>
        <button class="small" aria-label="Next message" title="Full stop" onClick={() => step(1)}>
          ›
        </button>
        <label>
          Speed{" "}
          <select
            value={speed.value ?? ""}
            onChange={(event) => (speed.value = Number(event.currentTarget.value) || undefined)}
          >
            <option value="">fast</option>
            {speeds.map((each) => (
              <option key={each} value={each}>
                {each < 1 ? `1/${1 / each}` : `${each}×`}
              </option>
            ))}
          </select>
        </label>
        <label title="=7 fills the nodes that have the value 7; any other text is searched for in messages">
          Follow{" "}
          <input placeholder="=7" value={followed} onInput={(event) => (followed.value = event.currentTarget.value)} />
        </label>
        <button class="small" onClick={judge}>
          To the verdict
        </button>
      </div>
    </Scene>
  )
}

const speeds = [1, 0.2, 0.05, 0.01]

/** How long the official test takes, if this run was shorter. */
const official = ({ mainMicros }: Judged): string => {
  const limit = Number(Saved.entryOf(Session.place.peek().id)!.flags["time-limit"])
  return mainMicros / 1e6 < limit ? ` The official test takes ${limit} s of the cluster’s time.` : ""
}

const JudgedRun = ({ run }: { readonly run: Judged }) => {
  const { flags, id } = Session.place.value
  const watched = Session.watched.value
  const { isValid, moment } = run.conclusion
  const told = Session.toldOf(run)
  const { conclusion, data, log } = told
  const isTask = flags["strategy"] === undefined
  const problem = Finding.first(data.summary)
  const isSettled = problem !== undefined && watched !== "searching"
  const next = ids[ids.indexOf(id) + 1]
  const { error, question } = useMemo(() => {
    const code = Session.testedCode()
    // An exception comes before its effects. The smallest run may do without the exception of the whole run.
    const throwing = isValid || code === undefined ? undefined : [told, run].find(errorOf)
    return throwing === undefined
      ? { question: isValid || !isTask || Session.isWay.value ? undefined : adviceOn(id, told, code) }
      : { error: adviceOn(id, throwing, code) }
  }, [data, Session.isWay.value])
  const isPassed = isValid && isTask && Session.isOfficial() && !Session.isFromLink() && !Session.isOutdated.value
  const trial = Session.trial.value
  const pending =
    trial === undefined
      ? ""
      : trial.candidate.isFromLink
        ? " This program came with a link, so it earns no pass."
        : trial.ending === undefined
          ? " The pass counts once the official tests have ended, even if you go on."
          : ""
  const ownLimit = isTask && problem === undefined ? ownLimitOf(id) : undefined
  const lead = ownLimit === undefined ? conclusion.lead : `${conclusion.lead} ${ownLimit}`
  // An exception says why a kind of request was never tested.
  const isExplained = error !== undefined && problem !== undefined && Finding.isUntested(problem)
  const healed = flags["interventions"]?.includes("cut")
    ? " Every cut heals when the clients stop, so the nodes can catch up before any final read."
    : ""
  const isBreakable = flags["interventions"] === undefined && data.nodeCount > 1
  const isPartial = isTask && !Session.isOfficial()
  const invitation = isPartial
    ? "But this was not the test of the challenge."
    : isBreakable
      ? "Now break it: click a link or a node."
      : undefined
  return (
    <Scene
      headline={conclusion.headline}
      run={run}
      moment={moment}
      reason={
        isValid ? (
          <Reason
            text={`${lead}${healed}${official(run)}${pending}`}
            notes={data.summary.remarks?.filter(Troubles.isRemark)}
            question={invitation}
          />
        ) : (
          <Reason error={error} text={isExplained ? "" : lead} question={question} />
        )
      }
      strip={isSettled && data.strip ? <StepsView strip={data.strip} onMarks={annotate} /> : undefined}
    >
      <div>
        <OwnTrial />
        {isTask && <Searched run={run} />}
        {isSettled && "operations" in flags && (
          <p class="quiet" role="status">
            You can change the operations, nodes and faults of this run under “How it is tested”.
          </p>
        )}
        <Log lines={log} />
        <p class="also">
          {watched === "searching" && <span role="status">Looking for the smallest run that fails…</span>}
          {typeof watched === "object" && "operations" in watched.scenario.flags && !("operations" in flags) && (
            <button onClick={() => Session.adopt(watched)}>Change the smallest run</button>
          )}
          <button onClick={() => Session.replay(run, 0)}>The whole run</button>
          <button onClick={() => openReport(data)}>Its report</button>
          {isTask && isSettled && Session.search.value === undefined && (
            <button onClick={Session.pinpoint}>When did it go wrong?</button>
          )}
        </p>
      </div>
      {isPassed && next !== undefined && (
        <a class="button main" href={`#${next}`}>
          Next: {tasks[next]!.title}
        </a>
      )}
      {isPassed && next === undefined && <Finish />}
      {isValid && isPartial && (
        <button class="main" onClick={() => Session.change({})}>
          Run the test of the challenge
        </button>
      )}
      {!isValid && <Help />}
    </Scene>
  )
}

const annotate = (marks: ReadonlyArray<Mark>): void => Session.editor.annotate(marks, Session.tested)

/** Opens the report of a run in a new page. That page asks for its data whenever it is loaded. */
const openReport = (data: PageData): void => {
  const page = window.open("report.html")
  addEventListener("message", ({ source }) => source === page && page?.postMessage(data, "*"))
}

const hintsOf = (): ReadonlyArray<string> => (Session.isWay.value ? [] : (tasks[Session.place.value.id]?.hints ?? []))

interface ReasonProps {
  readonly notes?: ReadonlyArray<string> | undefined
  readonly error?: string | undefined
  readonly text: string
  readonly question?: string | undefined
}

const Reason = ({ error, notes = [], question, text }: ReasonProps) => (
  <>
    {error !== undefined && (
      <p>
        <b class="question">{error}</b>
      </p>
    )}
    {notes.map((note) => (
      <p key={note}>
        <b>Note:</b> {note}
      </p>
    ))}
    <p>
      {text} {question !== undefined && <b class="question">{question}</b>}
    </p>
    <div aria-live="polite">
      {hintsOf()
        .slice(0, Session.hints.value)
        .map((hint) => (
          <p key={hint} class="hint">
            {hint}
          </p>
        ))}
    </div>
  </>
)

/** Gives one hint after another, then a way to solve the challenge, and then the visitor's program again. */
const Help = () => {
  const { flags } = Session.place.value
  const count = Session.hints.value
  const hasHint = count < hintsOf().length
  const help = () => {
    if (hasHint) {
      Session.hints.value = count + 1
    } else {
      Session.choose(Session.isWay.peek() ? undefined : Saved.solution)
    }
    Session.reveal(hasHint ? ".watch" : ".write")
  }
  return flags["strategy"] !== undefined || (Session.dropped.value !== undefined && !hasHint) ? null : (
    <button class="small help" onClick={help}>
      {hasHint
        ? count === 0
          ? "A hint for the task"
          : "A stronger hint"
        : Session.isWay.value
          ? "Back to mine"
          : "Show me a way"}
    </button>
  )
}
