/**
 * A workload: the operations of a test, how its clients execute them, and how the history is checked.
 *
 * After Maelstrom's workload maps (`maelstrom.workload.*`), which have Jepsen's generators, clients and checkers. Each
 * workload is a file or folder beside this one, and `Workloads.ts` is the only list of them.
 */
import type { Finding } from "../checkers/findings/Finding.ts"
import type { Duration, Effect, Random } from "effect"
import type { NodeId } from "../../src/protocol/NodeId.ts"
import type { AnyRpc, Request } from "../../src/protocol/Rpc.ts"
import type { AnyRpcs } from "../../src/protocol/Rpcs.ts"
import type { Checker, CheckerResults } from "../checkers/Verdict.ts"
import type { CallError, Connection } from "../world/clients/Client.ts"
import type { Quantiles } from "../checkers/Latency.ts"
import type { CheckOptions } from "../checkers/Verdict.ts"
import type { History, Operation } from "../record/History.ts"
import type * as JepsenKeys from "../record/JepsenKeys.ts"
import type { Target } from "../world/faults/Targets.ts"

/** An operation that a client should begin: a history entry without index, time and process. */
export interface Invocation {
  readonly f: string
  readonly value: unknown
  /** Further keys of the entry: `final`, `seek-to-beginning`, `poll-ms`, … */
  readonly [key: string]: unknown
}

/** A value that a client sends to a node, and its key if the workload has keys. Explanations follow such writes. */
export interface Written {
  readonly key?: unknown
  readonly value: unknown
  /** Whether the value is to replace that of a register, which the operation has not read before. */
  readonly isBlind?: boolean
  /** Whether nodes send the value as a pair `[offset, value]`, whose offset must not be mistaken for the value. */
  readonly hasOffset?: true
}

/** How an operation ended: the changes to the invocation's entry. */
export interface Completion {
  readonly type: "ok" | "fail" | "info"
  readonly value?: unknown
  readonly [key: string]: unknown
}

/** A source of operations, which may be finite. It is asked for an operation whenever a client is free. */
export interface Generator<out Op extends Invocation = Invocation> {
  /** The next operation for the client `thread` (from 0), or `undefined` if there are no more. */
  readonly next: (thread: number) => Op | undefined
  /** Called with every entry of the history as it is written, both invocations and completions. */
  readonly observe?: (operation: Operation) => void
  /**
   * The pause before the next operation, requested before each {@link next}. It only matters in the final phase, where
   * nothing else sets the pace. Default: no pause.
   */
  readonly pause?: () => Duration.Duration
  /** Chooses which of the free clients may begin the next operation of the main phase. Default: all of them. */
  readonly chooseClients?: (free: ReadonlyArray<number>) => ReadonlyArray<number>
}

/** The settings that a workload may depend on. */
export interface WorkloadOptions {
  /** The targets of faults, if they were chosen. */
  readonly nemesisTargets?: ReadonlyArray<Target> | null
  readonly nodeIds: ReadonlyArray<NodeId>
  /** The number of clients. Client `i` talks to node `i` modulo the number of nodes. */
  readonly concurrency: number
  /** The topology that is sent to nodes: the neighbours of each. */
  readonly topology: { readonly [node: string]: ReadonlyArray<NodeId> }
  readonly keyCount: number | undefined
  readonly maxTxnLength: number
  readonly maxWritesPerKey: number
  readonly rate: number
  /** Whether clients make final reads that Maelstrom's clients do not make. */
  readonly finalReads?: boolean
  /** The index of the next entry of the history. With it, a client can record when a step of its operation began. */
  readonly nextIndex?: () => number
}

/** An option of a test or of its checker that only some workloads read. */
export type SpecialOption =
  | "topology"
  | "keyCount"
  | "maxTxnLength"
  | "maxWritesPerKey"
  | "consistencyModels"
  | "initialValue"

/** A client of a workload. A new client is made whenever its process is replaced. */
export interface WorkloadClient<in Op extends Invocation = Invocation> {
  /** Executes an operation. If it fails, {@link Workload.onError} turns the `CallError` into a completion. */
  readonly invoke: (operation: Op) => Effect.Effect<Completion, CallError>
}

/** A call that prepares a node for a test, see {@link setup}. */
export interface Setup {
  readonly call: AnyRpc
  readonly request: (options: WorkloadOptions) => unknown
}

/** A setup by a call of the workload, whose request depends on the test's options. */
export const setup = <R extends AnyRpc>(call: R, request: (options: WorkloadOptions) => Request<R>): Setup => ({
  call,
  request
})

/**
 * A kind of test. `Op` are the operations of its clients, `Main` is the generator of the main phase, and `Results` are
 * the figures of its checker.
 */
export interface Workload<
  Op extends Invocation,
  Main extends Generator<Op> = Generator<Op>,
  Results extends CheckerResults = CheckerResults
> {
  /** Maelstrom's name for the workload, which is also its key in `Workloads.ts`. */
  readonly name: string

  /** The workload's requirement for a cluster, in one sentence for authors of nodes. */
  readonly summary?: string

  /** The calls that nodes must answer. Tests ensure that each strategy of a challenge has a handler for all of them. */
  readonly rpcs: AnyRpcs

  /** The functions (`f`) of its operations. A history with none of them belongs to another workload. */
  readonly functions: ReadonlyArray<string>

  /** Those of the {@link SpecialOption}s that it reads. The flags of the others get a remark. */
  readonly specialOptions?: ReadonlyArray<SpecialOption>

  /** Further functions that the checker understands, and that only Jepsen's clients invoke. */
  readonly foreignFunctions?: ReadonlyArray<string>

  /** Further functions that never succeed by their nature. Every other function must succeed at least once. */
  readonly neverSucceeds?: ReadonlyArray<string>

  /**
   * Whether nodes may refuse operations because of a key's value or of other transactions. Otherwise every refusal
   * needs a fault as its cause, or it is a warning.
   */
  readonly isConditional?: boolean

  /**
   * Whether nodes usually need a leader. In a test with faults, they then get more time before a refusal is a warning.
   */
  readonly needsLeader?: boolean

  /**
   * If operations are transactions, which a node may abort: the functions of their micro-operations. A history with any
   * other function belongs to another workload.
   */
  readonly microOperations?: ReadonlyArray<string>

  /**
   * Returns the form that the checker expects, if the value of an invocation or of a successful operation has another
   * form. Absent if the checker accepts any value.
   */
  readonly misfit?: (operation: Operation) => string | undefined

  /**
   * The part of an operation's value that its completion must repeat, such as the key of a read. Undefined if there is
   * no such part. A history in which a completion has another argument is refused.
   */
  readonly argumentOf?: (operation: Operation) => unknown

  /** Returns the form that clients need beyond {@link misfit}, if the value of an operation has another form. */
  readonly malformed?: (operation: Invocation) => string | undefined

  /** Whether the result of an operation is missing, as in histories of older versions of Maelstrom. */
  readonly isUnrecorded?: (operation: Operation) => boolean

  /** Checks a history. The verdict is that of Maelstrom's checker, and warnings are bugs that it does not report. */
  readonly check: Checker<Results>

  /** The schema of the checker's results, which encodes them under Maelstrom's keys. */
  readonly results: JepsenKeys.Results<Results>

  /** Milliseconds from the acknowledgement of a value to the last read that lacks it, if the results have them. */
  readonly stableLatency?: (results: Partial<Results>) => Quantiles | undefined

  /** The values that an invocation sends to the cluster. Absent if values cannot be told apart. */
  readonly written?: (invocation: Invocation) => ReadonlyArray<Written>

  /** Finds a node whose first reads show the data of an earlier test. Absent if nodes keep no data. */
  readonly earlierData?: (workload: AnyWorkload, history: History, options: CheckOptions) => Suspicion | undefined

  /** Like {@link written}, if clients write the same values to a key again and again. */
  readonly rewritten?: (invocation: Invocation) => ReadonlyArray<Written>

  /** The amount that an invocation adds, if the workload is a counter. Other operations return the total. */
  readonly added?: (invocation: Invocation) => number | undefined

  /** The operations of the main phase, for all clients together. `random` is the only source of chance. */
  readonly generator: (options: WorkloadOptions, random: Random.Random) => Main

  /**
   * The operations of the final phase, after faults are healed and the network was left alone: one generator for each
   * client, each run to its end. A workload without a final phase omits this or returns `undefined`. `main` is the
   * test's {@link generator}, at its end.
   */
  readonly finalGenerator?: (
    options: WorkloadOptions,
    main: Main,
    random: Random.Random
  ) => ((thread: number) => Generator<Op>) | undefined

  /** Whether the final operations run a second time, since the first results leave open whether the nodes agree. */
  readonly isUnsettled?: (history: History) => boolean

  /** The final phase ends after this time, even if its generators have not. */
  readonly finalTimeLimit?: Duration.Duration

  /** A request to each node before the test begins and after every restart, by a separate client. */
  readonly setup?: Setup

  /** How long clients wait for a reply, given the mean latency between servers. Default: 5 s. */
  readonly replyTimeout?: (latency: Duration.Duration) => Duration.Duration

  readonly client: (connection: Connection, options: WorkloadOptions) => WorkloadClient<Op>

  /** The completion of an operation whose call failed. See `Completions.ts` for the usual mappings. */
  readonly onError: (operation: Op, error: CallError) => Completion
}

/**
 * Any workload. Its clients only accept operations of its own generators, and its final generator only its own main
 * generator. The compiler checks that where the workload is defined.
 */
export interface AnyWorkload extends Workload<any, any, any> {}

/** A node whose first reads have shown values that no client had written yet. */
interface Suspicion {
  readonly node: string
  readonly values: ReadonlyArray<number>
  /** Whether the data of an earlier test can cause all anomalies of the run. */
  readonly explains: (findings: ReadonlyArray<Finding>) => boolean
}
