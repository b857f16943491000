/**
 * Fails a test if two nodes of Raft reach different states by the same commands.
 *
 * States are compared by their snapshots, without regard to the order of any list, since a correct fold may list a set
 * in any order. So two states that differ only in an order count as the same.
 *
 * A correct `restore` may also tidy up its state, which then gives other snapshots. So if one of the two states was
 * restored, a difference is only a warning, unless the fold sets `strict`.
 */
import { Equal, Predicate, Result, type Schema } from "effect"
import { isList } from "../../../src/protocol/Json.ts"
import { excerpt } from "../../../src/protocol/Text.ts"
import { keepsLog } from "../../../src/services/shared/FoldCodec.ts"
import type { RaftObserver, RaftState } from "../../../src/services/TestHooks.ts"

/** A node's state at one position of the log. The snapshot is taken at once, in case the fold changes it in place. */
interface Seen extends RaftState {
  readonly elements: ReadonlyArray<Schema.Json>
  readonly text: string
}

/** Makes the observer of one run of a test. It throws, which stops the node and so fails the test. */
export const make = (test: object): RaftObserver => {
  /** The first state at each of the latest positions. A state that was not restored replaces one that was. */
  const first = new Map<string, Seen>()
  /** By the name of a log, the distance between the indexes that are compared. It grows with the state. */
  const strides = new Map<string, number>()

  return (current) => {
    const taken = current.index % (strides.get(current.log) ?? 1) === 0 ? attempt(current.snapshot) : undefined
    if (taken === undefined || Result.isFailure(taken)) {
      // Snapshots that lose a field would hide a difference in that field.
      if (taken?.failure.losesField === true) {
        throw new Error(keepsLog(taken.failure))
      }
      return
    }
    const elements = taken.success
    const seen = { ...current, elements, text: unordered(elements) }
    strides.set(seen.log, 2 ** Math.max(0, Math.ceil(Math.log2(seen.text.length / charactersPerCommand))))
    const position = `${seen.log} ${seen.index} ${seen.entry}`
    const other = first.get(position)
    if (other === undefined) {
      first.set(position, seen)
      first.delete(first.size > keptPositions ? first.keys().next().value! : "")
      return
    }
    if (differ(other, seen)) {
      report(test, other, seen)
    }
    if (other.isRestored && !seen.isRestored) {
      first.set(position, seen)
    }
  }
}

const report = (test: object, one: Seen, other: Seen): void => {
  if (!one.isRestored && !other.isRestored) {
    throw new Error(describe(one, other))
  }
  if (one.isStrict || other.isStrict) {
    throw new Error(`${describe(one, other)}. With \`strict: false\` in the fold, this is only a warning.`)
  }
  if (!warnedTests.has(test)) {
    warnedTests.add(test)
    console.warn(`Warning: ${describe(one, other)}. Without \`strict: false\` in the fold, this fails the test.`)
  }
}

const warnedTests = new WeakSet<object>()

/** How many characters of snapshots are compared for each command, on average. */
const charactersPerCommand = 2_000

const keptPositions = 256

/** During an upgrade, two nodes have different schemas. Their states differ only if both schemas show a difference. */
const differ = (one: Seen, other: Seen): boolean =>
  one.text !== other.text &&
  !Equal.equals(one.state, other.state) &&
  seesDifference(one, other) &&
  seesDifference(other, one)

const seesDifference = ({ rewrite, text }: Seen, other: Seen): boolean => {
  const elements = attempt(() => rewrite(other.elements))
  return elements !== undefined && unordered(elements) !== text
}

/** A snapshot that throws is reported when the node needs it. A test that is too short for that may have a stub. */
const attempt = <A>(run: () => A): A | undefined => {
  try {
    return run()
  } catch {
    return undefined
  }
}

/** The JSON text of a value, with the items of each list and the fields of each object sorted. */
const unordered = (value: Schema.Json): string => {
  if (!Predicate.isObjectKeyword(value)) {
    return JSON.stringify(value)
  }
  const fields = () => Object.entries(value).map(([key, field]) => `${JSON.stringify(key)}:${unordered(field)}`)
  return isList(value) ? `[${value.map(unordered).toSorted().join()}]` : `{${fields().toSorted().join()}}`
}

const describe = (one: Seen, other: Seen): string => {
  const only = (own: Seen, { elements }: Seen) => {
    const known = new Set(elements.map(unordered))
    return excerpt(JSON.stringify(own.elements.filter((element) => !known.has(unordered(element)))))
  }
  const name = other.node === one.node ? `${other.node} after its restart` : other.node
  return (
    `the replicas of "${one.log}" differ after the same commands, at entry ${one.index} of the log: the snapshot of ` +
    `${one.node} has ${only(one, other)}, and that of ${name} has ${only(other, one)}. Check that \`apply\` uses only ` +
    "the state and the command, and that no node has dropped a field. A restored state must give the same snapshots " +
    "as the original, so `snapshot` and `restore` must lose nothing, and only `snapshot` may tidy up"
  )
}
