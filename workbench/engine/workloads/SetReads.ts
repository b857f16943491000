/** Follows each value of a growing set through all reads of a history, for the verdict and for warnings. */
import { isFinalRead, unansweredFinalReads } from "../checkers/FinalReads.ts"
import type { Anomaly, CheckOptions } from "../checkers/Verdict.ts"
import { IntList } from "../collections/IntList.ts"
import { getOrInsert } from "../collections/MultiMap.ts"
import { type Finding, found } from "../findings/Finding.ts"
import { type ClientOperation, clientOperations, type History, nodeIndex, nodeName, pairs } from "../history/History.ts"
import { canonical, untyped } from "../json/JsonValue.ts"
import { NumberedLists, ValueIndex } from "../json/JsonValue.ts"

/**
 * Where a value was seen.
 *
 * - `known`: the first proof that it is in the set: the acknowledgement of its addition, or a read that has it.
 * - `lastPresent`, `lastAbsent`: of the successful reads with and without it, the one invoked last.
 */
export interface Timeline {
  readonly value: unknown
  readonly known: ClientOperation | undefined
  readonly lastPresent: ClientOperation | undefined
  readonly lastAbsent: ClientOperation | undefined
}

/** The values that clients tried to add, and the bugs that {@link SetReads.warnings} lists. */
export const follow = (history: History, add: string, options: CheckOptions): SetReads => {
  const reads = new SetReads(history, options)
  const counterparts = pairs(history)
  for (const operation of clientOperations(history)) {
    if (operation.f === add && operation.type === "invoke") {
      reads.send(operation.value)
    } else if (operation.f === add && operation.type === "ok") {
      reads.acknowledge(operation)
    } else if (operation.f === "read" && operation.type === "ok") {
      reads.read(counterparts.get(operation) ?? operation, operation)
    }
  }
  return reads
}

/** The reads so far. Values that were sent are numbered in order of sending, and entries are given by their index. */
class SetReads {
  readonly #history: History
  readonly #options: CheckOptions
  readonly #sent = new ValueIndex()
  readonly #lists = new NumberedLists(this.#sent)
  readonly #sentUntyped = new Map<string, number>()
  /** By value: its {@link Timeline}. */
  readonly #known = new IntList()
  readonly #lastPresent = new IntList()
  readonly #lastAbsent = new IntList()
  /** By node and value: the node's first read that has the value. */
  readonly #firstSeen: Array<IntList> = []
  /** By value: the number of the last read that has it. */
  readonly #lastHeldBy = new IntList()
  /** By value: its acknowledgement, or the first read that has it in any JSON type. */
  readonly #knownSince = new Map<number, number>()
  #reads = 0
  readonly #finalReads: Array<FinalRead> = []
  readonly #warnings = new Map<string, Warning>()

  constructor(history: History, options: CheckOptions) {
    this.#history = history
    this.#options = options
  }

  send(value: unknown): void {
    const sent = this.#sent.add(value)
    this.#sentUntyped.set(untyped(value), sent)
    if (sent === this.#lastHeldBy.length) {
      this.#lastHeldBy.push(0)
    }
    for (const list of [this.#known, this.#lastPresent, this.#lastAbsent]) {
      if (sent === list.length) {
        list.push(none)
      } else {
        list.set(sent, none)
      }
    }
  }

  acknowledge({ index, value }: ClientOperation): void {
    const sent = this.#sent.get(value)
    if (sent !== undefined) {
      getOrInsert(this.#knownSince, sent, () => index)
      this.#known.set(sent, this.#known.at(sent) === none ? index : this.#known.at(sent))
    }
  }

  read(invocation: ClientOperation, completion: ClientOperation): void {
    const node = nodeName(completion, this.#options)
    const held = this.#lists.of(completion)
    const values = held.includes(-1) ? (completion.value as ReadonlyArray<unknown>) : []
    const strays = new ValueIndex()
    const mistyped: Array<number> = []
    this.#reads++
    for (let place = 0; place < held.length; place++) {
      const sent = held[place]!
      if (sent === -1 ? strays.get(values[place]) !== undefined : this.#isHeld(sent)) {
        const value = sent === -1 ? values[place] : this.#sent.values[sent]
        this.#report({ kind: "duplicated", node, value }, canonical(value), [completion])
      } else if (sent === -1) {
        strays.add(values[place])
      } else {
        this.#lastHeldBy.set(sent, this.#reads)
      }
    }
    this.#advance(invocation, completion)
    for (const stray of strays.values) {
      const text = canonical(stray)
      const sent = this.#sentUntyped.get(untyped(stray))
      if (sent === undefined) {
        this.#report({ kind: "phantom", node, value: stray }, text, [completion])
      } else {
        this.#report({ kind: "wrong-type", node, value: stray, sent: this.#sent.values[sent] }, text, [completion])
        this.#lastHeldBy.set(sent, this.#reads)
        mistyped.push(sent)
      }
    }
    this.#remember(invocation, completion)
    if (isFinalRead(completion)) {
      this.#finalReads.push({
        invocation,
        read: completion,
        held: new Set([...held.filter((sent) => sent !== -1), ...mistyped])
      })
    }
  }

  get timelines(): ReadonlyArray<Timeline> {
    const at = (list: IntList, value: number) => this.#history[list.at(value)] as ClientOperation | undefined
    return this.#sent.values.map((value, sent) => ({
      value,
      known: at(this.#known, sent),
      lastPresent: at(this.#lastPresent, sent),
      lastAbsent: at(this.#lastAbsent, sent)
    }))
  }

  /**
   * Bugs that Maelstrom's checker does not report, see `findings/sets.ts`.
   *
   * Every value is reported once under a name (once for every node that forgot it). If `isLost` holds for the number of
   * a value, the verdict already reports it as missing, and it is not reported as missing again.
   */
  warnings(isLost: (value: number) => boolean): ReadonlyArray<Anomaly> {
    this.#compareFinalReads(isLost)
    return [
      ...[...this.#warnings.values()]
        .filter(({ missing }) => missing === undefined || !isLost(missing))
        .map(({ anomaly }) => anomaly),
      ...unansweredFinalReads(this.#history, this.#options)
    ]
  }

  /** Every read matters to every value. */
  #advance(invocation: ClientOperation, completion: ClientOperation): void {
    const [known, lastPresent, lastAbsent] = [this.#known.items, this.#lastPresent.items, this.#lastAbsent.items]
    for (let value = 0; value < known.length; value++) {
      const isPresent = this.#isHeld(value)
      const last = isPresent ? lastPresent : lastAbsent
      if (last[value]! < invocation.index) {
        last[value] = invocation.index
      }
      if (isPresent && known[value] === none) {
        known[value] = completion.index
      }
    }
  }

  #remember(invocation: ClientOperation, completion: ClientOperation): void {
    const firstSeen = (this.#firstSeen[nodeIndex(completion, this.#options)] ??= new IntList())
    while (firstSeen.length < this.#lastHeldBy.length) {
      firstSeen.push(none)
    }
    const [seen, lastHeldBy] = [firstSeen.items, this.#lastHeldBy.items]
    for (let value = 0; value < seen.length; value++) {
      if (lastHeldBy[value] === this.#reads) {
        if (seen[value] === none) {
          seen[value] = completion.index
          getOrInsert(this.#knownSince, value, () => completion.index)
        }
      } else if (seen[value]! >= 0 && seen[value]! < invocation.index) {
        this.#forgotten(value, this.#history[seen[value]!] as ClientOperation, invocation, completion)
        seen[value] = reported
      }
    }
  }

  #forgotten(value: number, seen: ClientOperation, invocation: ClientOperation, completion: ClientOperation): void {
    const node = nodeName(completion, this.#options)
    const facts = { node, value: this.#sent.values[value], seen: seen.index, entry: completion.index }
    this.#report({ kind: "forgotten", ...facts }, `${node} ${value}`, [seen, invocation, completion], value)
  }

  #compareFinalReads(isLost: (value: number) => boolean): void {
    const firstHolders = new Map<number, ClientOperation>()
    for (const { read, held } of this.#finalReads) {
      for (const value of held) {
        getOrInsert(firstHolders, value, () => read)
      }
    }
    for (const { invocation, read, held } of this.#finalReads) {
      const node = nodeName(read, this.#options)
      for (const [value, other] of firstHolders) {
        // Any other value may have appeared while the final reads ran.
        const isExpected = this.#knownSince.get(value)! < invocation.index && !isLost(value)
        if (held.has(value) || !isExpected || this.#warnings.has(`forgotten ${node} ${value}`)) {
          continue
        }
        const facts = {
          node,
          value: this.#sent.values[value],
          holder: nodeName(other, this.#options),
          entry: read.index
        }
        const operations = [read, other].toSorted((left, right) => left.index - right.index)
        this.#report({ kind: "sets-disagree", ...facts }, `${node} ${value}`, operations, value)
      }
    }
  }

  /** Whether the current read has a value. */
  #isHeld(value: number): boolean {
    return this.#lastHeldBy.at(value) === this.#reads
  }

  #report(finding: Finding, subject: string, operations: ReadonlyArray<ClientOperation>, missing?: number): void {
    getOrInsert(this.#warnings, `${finding.kind} ${subject}`, () => ({
      missing,
      anomaly: found(finding, operations, missing === undefined ? {} : { about: finding.value })
    }))
  }
}

/** No entry, and a value whose loss was reported. */
const [none, reported] = [-1, -2]

interface Warning {
  readonly anomaly: Anomaly
  /** The value that is missing somewhere, if that is the problem. */
  readonly missing: number | undefined
}

/** A final read with the numbers of its values. */
interface FinalRead {
  readonly invocation: ClientOperation
  readonly read: ClientOperation
  readonly held: ReadonlySet<number>
}
