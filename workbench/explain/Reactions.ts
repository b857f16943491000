/** The variables that watched nodes changed and the lines that they logged, grouped by the event that caused them. */
import { Function } from "effect"
import { condensed } from "../data/Exceptions.ts"
import { isClient } from "../record/isClient.ts"
import type { Turn } from "../world/guests/Watch.ts"
import type { Change } from "./Explanation.ts"
import type { Run } from "./IndexedRun.ts"
import { changesOf } from "./Values.ts"

/** What a node did in one instant. `position` is the length of the journal when its last turn in that instant began. */
export interface Reaction {
  readonly node: string
  readonly time: number
  readonly position: number
  readonly changes: ReadonlyArray<Change>
  readonly logged: ReadonlyArray<string>
  /** The ids of the messages that the node got from its stdin. It may get them late, or several at once. */
  readonly read?: ReadonlyArray<number>
}

export interface Reactions {
  /** The reactions by journal position: that of an arrival, of a restart's `init`, or of the reply to a client. */
  readonly at: ReadonlyMap<number, Reaction>
  /** The reactions that follow no message: those to timers and disks, and log lines of a process that came late. */
  readonly own: ReadonlyArray<Reaction>
}

/** The turns that form one reaction. The reaction to a restart lasts until the node has answered its setup. */
interface Group {
  readonly turns: Array<Turn>
  readonly before: Turn["variables"] | undefined
  anchor: number | undefined
  timeNanos: number
  phase?: "starting" | "started"
}

export const of = Function.memoize((run: Run): Reactions => {
  const { journal, trace, watch } = run
  const turns = Map.groupBy(watch?.turns ?? [], ({ position }) => position)
  const groups: Array<Group> = []
  const latest = new Map<string, Group>()
  const held = new Map<string, Turn["variables"]>()
  const begin = (node: string, timeNanos: number, anchor?: number): Group => {
    const group: Group = { turns: [], before: held.get(node), anchor, timeNanos }
    groups.push(group)
    latest.set(node, group)
    return group
  }

  for (let position = 0; turns.size > 0 && position <= journal.length; position++) {
    for (const turn of turns.get(position) ?? []) {
      const group = latest.get(turn.node)
      // The log lines of a process are read a moment after the arrival that they follow.
      const belongs =
        group?.phase === "starting" ||
        group?.timeNanos === turn.timeNanos ||
        (turn.isLate && group?.anchor === position - 1)
      ;(belongs ? group! : begin(turn.node, turn.timeNanos)).turns.push(turn)
      held.set(turn.node, turn.variables)
    }
    const { event, message, timeNanos = 0 } = journal[position] ?? {}
    const traced = message && trace.byId(message.id)
    if (message === undefined || traced === undefined) {
      continue
    }
    const group = latest.get(event === "send" ? message.src : message.dest)
    if (event === "send" && trace.restarts.includes(traced)) {
      begin(message.dest, timeNanos, position).phase = "starting"
    } else if (group?.phase !== undefined && run.isSetup(traced)) {
      Object.assign(group, { timeNanos, phase: event === "send" ? "started" : "starting" })
    } else if (event === "recv" && !isClient(message.dest) && group?.phase !== "starting") {
      begin(message.dest, timeNanos, position)
    } else if (event === "send" && isClient(message.dest) && group?.timeNanos === timeNanos) {
      group.anchor ??= position
    }
  }

  const all = groups.flatMap((group) =>
    group.turns.length === 0 ? [] : [[group.anchor, reactionOf(run, group)] as const]
  )
  return {
    at: new Map(all.flatMap(([anchor, reaction]) => (anchor === undefined ? [] : [[anchor, reaction]]))),
    own: all.flatMap(([anchor, reaction]) =>
      anchor === undefined && reaction.time >= 0 && !isQuiet(reaction) ? reaction : []
    )
  }
})

export const isQuiet = (reaction: Reaction | undefined): boolean =>
  reaction === undefined || reaction.changes.length + reaction.logged.length === 0

const reactionOf = ({ originNanos }: Run, { before, turns }: Group): Reaction => {
  const { node, position, timeNanos, variables } = turns.at(-1)!
  return {
    node,
    time: Math.round(timeNanos - originNanos),
    position,
    read: turns.flatMap(({ read = [] }) => read),
    changes: before === undefined ? [] : changesOf(node, before, variables),
    // Many libraries log every message, which the steps show anyway.
    logged: condensed(turns.flatMap(({ logged }) => logged)).filter((line) => !/^\s*$|^\s+at |"type":/.test(line))
  }
}
