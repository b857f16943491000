/**
 * The stage, the right half of the workshop: one cluster, on which a run is replayed and then its story is told. A
 * click on a link or a node breaks it at the moment that is shown, and the run is repeated.
 */
import type { ComponentChildren } from "preact"
import { useMemo } from "preact/hooks"
import type { PageData } from "../report/PageData.ts"
import { Cluster } from "../story/Cluster.tsx"
import * as Moment from "../story/Moment.ts"
import * as Outcome from "../story/Outcome.ts"
import * as Player from "../story/Player.tsx"
import { Timetable } from "../story/Timetable.tsx"
import { adviceOn } from "./advice.ts"
import type { Judged } from "./Answer.ts"
import * as Replay from "./Replay.ts"
import { Finish } from "./Finish.tsx"
import { Log, Searched } from "./Searched.tsx"
import * as Session from "./Session.ts"
import * as State from "./State.ts"
import { ids, tasks } from "./tasks.ts"
import { Traffic } from "./Traffic.tsx"

export const Stage = () => {
  const now = Session.view.value
  const progress = Session.progress.value
  if (now.kind === "replay") {
    return <WholeRun run={now.run} from={now.from} />
  }
  if (now.kind === "judged") {
    return <Verdict run={now.run} />
  }
  if (now.kind === "failed") {
    return (
      <Scene headline={[{ text: "Your program stopped.", isBad: true }]}>
        <div>
          <p>{now.text}</p>
          <Log title="What the nodes logged" lines={now.log} />
        </div>
        <Way />
      </Scene>
    )
  }
  const ending = Session.ending.value
  if (ending !== undefined && progress === undefined) {
    return (
      <Scene {...ending}>
        <p>This is how it ended for the author of this program. Run it to see why.</p>
        <button class="main" onClick={() => Session.run()}>
          Run it
        </button>
      </Scene>
    )
  }
  const isAlone = nodesOf(Session.place.value).length === 1
  const text = isAlone ? "It knows nothing yet." : "Nobody knows anything yet."
  return (
    <Scene headline={[{ text: progress === undefined ? text : "Running.", isBad: false }]}>
      <p>
        {progress === undefined
          ? "Press Run. Each node gets a copy of your program, and clients begin to talk to them."
          : inWords(progress)}
      </p>
    </Scene>
  )
}

const inWords = (now: NonNullable<typeof Session.progress.value>): string =>
  now === "judging"
    ? "The checker looks at every answer."
    : now.smallest !== undefined
      ? `Looking for the smallest run: ${now.smallest.operations} operations are enough, ${now.smallest.tried} runs were tried.`
      : `${now.seconds.toFixed(1)} seconds of the cluster’s time, ${now.messages} messages.`

/** The names of the nodes that a test has. */
export const nodesOf = (place: State.Place): ReadonlyArray<string> =>
  place.flags["nodes"]?.split(",") ??
  Array.from({ length: Number(State.flagOf(place, "node-count") ?? 5) }, (_, index) => `n${index}`)

interface SceneProps {
  readonly headline: ReadonlyArray<Moment.Said>
  readonly run?: Judged
  readonly services?: ReadonlyArray<string>
  readonly moment?: Moment.Moment
  /** The time of the run that is shown, in microseconds, if the moment is one of it. */
  readonly time?: number
  readonly player?: Player.Player
  readonly steps?: ComponentChildren
  readonly timeline?: ComponentChildren
  /** What to do next. */
  readonly children: ComponentChildren
}

/** The parts of the stage, each in its place whatever they show. */
const Scene = ({ children, headline, moment = {}, player, run, services = [], steps, time, timeline }: SceneProps) => {
  const place = Session.place.value
  const nodes = run?.data.parties.slice(0, run.data.nodeCount) ?? nodesOf(place)
  const done = State.interventionsOf(place.flags)
  /** Breaks a link or a node at the time that is shown, or else a third into the run. Another click takes that back. */
  const toggle = (target: string, [strike, end]: readonly [string, string], isBroken: boolean) => {
    const seconds = Number(State.flagOf(place, "time-limit") ?? 60)
    const isShown = time !== undefined && time < seconds * 1e6
    // One microsecond later, because what is shown has already happened.
    const at = isShown ? (Math.floor(time) + 1) / 1e6 : Number((seconds / 3).toFixed(2))
    const others = done.filter(
      (text) => ![`${strike} ${target}`, `${end} ${target}`].includes(text.replace(/^\S+ /, ""))
    )
    const deeds =
      !isShown && others.length < done.length
        ? others
        : [...done, `${at} ${isShown && isBroken ? end : strike} ${target}`]
    Session.change(State.withInterventions(place.flags, deeds), at * 1e6)
  }
  return (
    <>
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
      <div class={`scene ${steps === undefined ? "" : "has-steps"}`}>
        <div class="cluster">
          <Cluster
            nodes={nodes}
            services={services}
            moment={moment}
            {...(nodes.length > 1 && {
              onLink: (names: readonly [string, string]) =>
                toggle(names.join(" "), ["cut", "heal"], Moment.isCut(moment, names)),
              onNode: (name: string) => toggle(name, ["crash", "restart"], moment.down?.includes(name) === true)
            })}
          />
        </div>
        {steps}
      </div>
      {timeline ?? <div class="time" />}
      <div class="next">{children}</div>
      <Done />
    </>
  )
}

/** What the visitor has done to nodes and links, each with a button to take it back. */
const Done = () => {
  const { flags } = Session.place.value
  const done = State.interventionsOf(flags)
  return done.length === 0 ? null : (
    <ul class="done" aria-label="What you did to the cluster">
      {done.map((text, index) => (
        <li key={text}>
          {text.replace(/^([\d.]+) (.*)/, (_, at, what) => `${what} at ${Number(Number(at).toFixed(2))} s`)}{" "}
          <button
            class="small"
            aria-label={`Take back ${text}`}
            onClick={() => Session.change(State.withInterventions(flags, done.toSpliced(index, 1)))}
          >
            ×
          </button>
        </li>
      ))}
    </ul>
  )
}

/** The whole run, before its story is told. */
const WholeRun = ({ from, run }: { readonly run: Judged; readonly from: number }) => {
  const judge = () => {
    Session.view.value = { kind: "judged", run }
  }
  const { message, moment, player, step } = Replay.useReplay(run, from, judge)
  const time = player.time.value
  const seconds = run.mainMicros / 1e6
  return (
    <Scene
      headline={[{ text: player.isPlaying.value ? "Running." : `At ${(time / 1e6).toFixed(3)} s.`, isBad: false }]}
      run={run}
      moment={moment}
      time={time}
      player={player}
      timeline={<Traffic run={run} player={player} />}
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
            value={Replay.speed.value ?? ""}
            onChange={({ currentTarget: { value } }) => {
              Replay.speed.value = value === "" ? undefined : Number(value)
            }}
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
          <input
            placeholder="=7"
            value={Replay.followed.value}
            onInput={({ currentTarget: { value } }) => {
              Replay.followed.value = value
            }}
          />
        </label>
        <button class="small" onClick={judge}>
          To the verdict
        </button>
      </div>
    </Scene>
  )
}

const speeds = [1, 0.2, 0.05, 0.01]

/** How long the official test takes, if this one was shorter. */
const official = ({ mainMicros }: Judged): string => {
  const limit = Number(State.entryOf(Session.place.peek().id)!.flags["time-limit"])
  return mainMicros / 1e6 < limit ? ` The official test takes ${limit} s.` : ""
}

const Verdict = ({ run }: { readonly run: Judged }) => {
  const { data, log, outcome } = run
  const { headline, isValid, lead, story } = outcome
  const player = Player.usePlayer(story, true)
  const { flags, id } = Session.place.value
  const isTask = flags["strategy"] === undefined
  const isDisturbed = flags["interventions"] !== undefined
  const hasProblem = Outcome.problemOf(data.summary) !== undefined
  const time = player.time.value
  const next = ids[ids.indexOf(id) + 1]
  const advice = useMemo(() => {
    const code = Session.dropped.value === undefined ? Session.editor.text() : undefined
    return isValid || !isTask ? "" : adviceOn(id, run, code)
  }, [run])
  return (
    <Scene
      headline={headline}
      run={run}
      services={story?.services ?? []}
      moment={story === undefined ? {} : Moment.at(story, time)}
      {...(story !== undefined && {
        player,
        steps: <Player.Steps player={player} story={story} />,
        timeline: <Timetable story={story} time={time} />
      })}
    >
      <div>
        <p>
          {lead}
          {/* Others have read it during the replay. */}
          {isValid && Player.isCalm && official(run)}
        </p>
        {isValid && !isDisturbed && data.nodeCount > 1 && <p class="question">Now break it: click a link.</p>}
        {!isValid && !Session.isWay.value && <p class="question">{advice}</p>}
        {isTask && <Searched run={run} />}
        <Log title="What the nodes logged" lines={log} />
        <p class="also">
          {isTask && hasProblem && Session.search.value?.kind !== "moment" && (
            <button onClick={Session.pinpoint}>When did it go wrong?</button>
          )}
          <button
            onClick={() => {
              Session.view.value = { kind: "replay", run, from: 0 }
            }}
          >
            The whole run
          </button>
          <button onClick={() => openReport(data)}>Its report</button>
          {hasProblem && !("shrink" in flags || "operations" in flags) && (
            <button onClick={() => Session.change({ ...flags, shrink: "true" })}>The smallest run that fails</button>
          )}
        </p>
      </div>
      {isValid && isTask && next !== undefined && (
        <a class="button main" href={`#${next}`}>
          Next: {tasks[next]!.title}
        </a>
      )}
      {isValid && isTask && next === undefined && <Finish />}
      {!isValid && <Way />}
    </Scene>
  )
}

/** Opens the report of a run in a page of its own, which asks for its data, also when it is loaded again. */
const openReport = (data: PageData): void => {
  const page = window.open("report.html")
  addEventListener("message", ({ source }) => source === page && page?.postMessage(data, "*"))
}

/** Shows a way to solve the challenge, or the visitor's program again. */
const Way = () => {
  const { flags } = Session.place.value
  return flags["strategy"] !== undefined || Session.dropped.value !== undefined ? null : (
    <button
      onClick={() => {
        void (Session.isWay.peek() ? Session.showProgram() : Session.showWay())
        Session.reveal(".write")
      }}
    >
      {Session.isWay.value ? "Back to mine" : "Show me a way"}
    </button>
  )
}
