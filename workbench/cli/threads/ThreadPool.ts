/**
 * Worker threads that run tests. Many seeds use all cores this way, and a program in simulated time can be stopped even
 * if it never waits and blocks its thread.
 */
import * as NodeWorker from "@effect/platform-node/NodeWorker"
import {
  Context,
  Data,
  Duration,
  Effect,
  Layer,
  Option,
  Pool,
  Predicate,
  Schedule,
  Schema,
  type Scope,
  Stream,
  SubscriptionRef
} from "effect"
import { Rpc, RpcClient, RpcGroup } from "effect/rpc"
import type { RpcClientError } from "effect/rpc/RpcClientError"
import { realpathSync } from "node:fs"
import { finished } from "node:stream/promises"
import * as WorkerThreads from "node:worker_threads"
import { availableParallelism } from "node:os"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { maxBytes } from "../../world/guests/Limits.ts"
import { NodeFailed } from "../../world/hosts/NodeFailed.ts"
import { TestPlan, withSeed } from "../../plan/TestPlan.ts"
import { Line, RunFailed, type TestReport } from "../../plan/TestReport.ts"
import { Future } from "../../world/time/Seeds.ts"
import { Progress } from "../../run/TestProgram.ts"
import { Output } from "../output/Output.ts"
import { CannotRun, cannotRun } from "../../plan/CannotRun.ts"
import { Bounds, Explored } from "../../search/explorePlan.ts"
import { TriedFuture } from "../../search/tryFuture.ts"
import { Failure } from "../../search/TurningPoint.ts"
import { Seeds } from "../../plan/SeedSet.ts"
import { Counted } from "../../search/Tally.ts"
import * as Heap from "../process/Heap.ts"
import * as StoppedShrinking from "./StoppedShrinking.ts"

/** Starts a thread for each core of this machine, but no more than there are tests to run. */
export const makeFor = (tests: number) => make(Math.min(availableParallelism(), tests))

/** Each call waits for the next free thread, so any number of them may be made at once. */
export interface ThreadPool {
  readonly size: number
  /** Runs `TestRun.run` on a thread. The run keeps its verdict even if shrinking ends that thread. */
  readonly run: (
    plan: TestPlan,
    output: Output,
    progress?: SubscriptionRef.SubscriptionRef<Progress>
  ) => Effect.Effect<TestReport, CannotRun | RunFailed>
  /** Runs `countSeeds` on a thread. */
  readonly count: (plan: TestPlan, seeds: Seeds) => Effect.Effect<Counted, CannotRun>
  /** Runs `explorePlan` on a thread. */
  readonly explore: (
    plan: TestPlan,
    bounds: Bounds,
    progress: SubscriptionRef.SubscriptionRef<number>
  ) => Effect.Effect<Explored, CannotRun>
  /** Runs `tryFuture` on a thread. */
  readonly future: (
    plan: TestPlan,
    failure: Failure,
    future?: Future
  ) => Effect.Effect<typeof TriedFuture.Type, CannotRun>
  /** Runs `silenceOf` on a thread. */
  readonly silence: (plan: TestPlan, isolated: boolean) => Effect.Effect<number, CannotRun>
  /** Runs `RunPage.make` on a thread, for the run in a folder. */
  readonly page: (folder: string, name: string) => Effect.Effect<Option.Option<string>, CannotRun>
}

/** Starts `size` threads, which end with the scope. */
export const make = (size: number): Effect.Effect<ThreadPool, never, Scope.Scope> =>
  Effect.flatMap(Factory, (makePool) => makePool(size))

/** Makes pools. A thread starts the file of this program, so commands that run inside a test need another factory. */
export const Factory = Context.Reference<(size: number) => Effect.Effect<ThreadPool, never, Scope.Scope>>(
  "glomers/cli/threads/ThreadPool/Factory",
  { defaultValue: () => ofThreads }
)

const ofThreads = Effect.fn("ThreadPool.make")(function* (
  size: number
): Effect.fn.Return<ThreadPool, never, Scope.Scope> {
  const threads = yield* Pool.make({ acquire: start, size })

  /**
   * Makes a call for a plan. An interruption ends the thread at once, unless the call `cleansUp` at that moment. If the
   * call `hasManySeeds`, a failure names the seed that the thread was running. A lost thread is always ended.
   */
  const attempt = <A, E>(
    plan: TestPlan,
    make: (client: Thread["client"]) => Effect.Effect<A, E | RpcClientError>,
    { cleansUp = (): boolean => false, hasManySeeds = false } = {}
  ): Effect.Effect<A, Exclude<E, RpcClientError> | ThreadLost> =>
    Effect.gen(function* () {
      const thread = yield* Pool.get(threads)
      const ended = Effect.andThen(thread.terminate, Pool.invalidate(threads, thread))
      const running = (): TestPlan => (hasManySeeds ? withSeed(plan, thread.seed[0]!) : plan)
      const lost = (error: CannotRun | RunFailed) => new ThreadLost({ error, shrinking: thread.shrinking() })
      const result = Effect.catchIf(make(thread.client), isClientError, (error) =>
        thread.isOutOfMemory() ? Effect.fail(lost(outOfMemory(running(), thread))) : Effect.die(error)
      )
      const { kind } = plan.nodes
      const untilEnd =
        kind === "process" ? result : Effect.onInterrupt(result, () => (cleansUp() ? Effect.void : ended))
      const blocked = Effect.mapError(stuck(thread), (failed) => lost(RunFailed.because(running(), failed, true)))
      const value = yield* Effect.tapError(kind === "guest" ? Effect.raceFirst(untilEnd, blocked) : untilEnd, (error) =>
        error instanceof ThreadLost ? ended : Effect.void
      )
      if (kind === "guest" && (yield* needsReplacing(thread))) {
        yield* Pool.invalidate(threads, thread)
      }
      return value
    }).pipe(Effect.scoped)

  /** Like `attempt`, but fails with the reason for which a thread was lost. */
  const call = <A>(...args: Parameters<typeof attempt<A, CannotRun>>): Effect.Effect<A, CannotRun> =>
    Effect.catchTag(attempt(...args), "ThreadLost", ({ error }) =>
      Effect.fail(error instanceof RunFailed ? cannotRun(error.description) : error)
    )

  /** Completes a run whose shrinking was stopped. Its stored messages can take more heap than they did in the run. */
  const complete = (plan: TestPlan, whole: StoppedShrinking.WholeRun, remark: string) =>
    attempt(plan, (client) => client.complete({ whole, remarks: [remark], hasPage: true })).pipe(
      Effect.catchTag("ThreadLost", () =>
        call(plan, (client) => client.complete({ whole, remarks: [remark, StoppedShrinking.noPage], hasPage: false }))
      )
    )

  return {
    size,
    run: (plan, output, progress) =>
      attempt(
        plan,
        ({ follow, run }) =>
          progress === undefined ? run({ plan, output }) : resultOf(follow({ plan, output }), isReport, progress),
        // A run that is being shrunk is stored when it is interrupted.
        { cleansUp: () => progress !== undefined && SubscriptionRef.getUnsafe(progress).smallest !== undefined }
      ).pipe(
        Effect.catchTag("ThreadLost", ({ error, shrinking }) =>
          shrinking === undefined ? Effect.fail(error) : complete(plan, shrinking, StoppedShrinking.remark(plan, error))
        )
      ),
    count: (plan, seeds) => call(plan, ({ count }) => count({ plan, seeds }), { hasManySeeds: true }),
    explore: (plan, bounds, progress) =>
      call(plan, ({ explore }) => resultOf(explore({ plan, bounds }), isExplored, progress)),
    future: (plan, failure, future) =>
      call(plan, (client) => client.future({ plan, failure, ...(future && { future }) })),
    silence: (plan, isolated) => call(plan, ({ silence }) => silence({ plan, isolated })),
    page: (folder, name) =>
      Effect.flatMap(Pool.get(threads), ({ client, isOutOfMemory }) =>
        Effect.catchIf(client.page({ folder, name }), isClientError, (error) =>
          isOutOfMemory() ? Effect.fail(Heap.ranOut) : Effect.die(error)
        )
      ).pipe(Effect.scoped)
  }
})

/** A thread was ended because it was blocked or out of memory. `shrinking` is the run that it was shrinking, if any. */
class ThreadLost extends Data.TaggedError("ThreadLost")<{
  readonly error: CannotRun | RunFailed
  readonly shrinking: StoppedShrinking.WholeRun | undefined
}> {}

/** Blames the node that was computing when the heap ran out, or else the size of the run. */
const outOfMemory = (plan: TestPlan, thread: Pick<Watched, "watched">): CannotRun | RunFailed =>
  thread.watched[0]! > 0 ? RunFailed.because(plan, exhaustedHeap(thread)) : Heap.ranOutInRun

const isClientError = Predicate.isTagged("RpcClientError") as (error: unknown) => error is RpcClientError

const isReport = (next: Progress | TestReport): next is TestReport => "valid" in next

const isExplored = (next: number | Explored): next is Explored => Predicate.isObject(next)

/** The result of a call, which is the last element of its stream. Earlier elements report progress. */
const resultOf = <P, A extends object, E>(
  stream: Stream.Stream<A | P, E>,
  isResult: (next: A | P) => next is A,
  progress: SubscriptionRef.SubscriptionRef<P>
): Effect.Effect<A, E> =>
  stream.pipe(
    Stream.tap((next: A | P) => (isResult(next) ? Effect.void : SubscriptionRef.set(progress, next))),
    Stream.filter(isResult),
    Stream.runHead,
    Effect.map(Option.getOrThrow)
  )

/** Whether earlier runs have left memory that only the end of the thread frees, or the thread no longer answers. */
const needsReplacing = ({ client }: Thread): Effect.Effect<boolean> =>
  client.hasLeaked().pipe(
    Effect.timeout("10 seconds"),
    Effect.orElseSucceed(() => true)
  )

/** The flags for nodes in JavaScript, see `JavaScript.flags`, without Node's warnings about them. */
const flags = [
  "--experimental-vm-modules",
  "--experimental-import-meta-resolve",
  "--disable-warning=ExperimentalWarning"
]

/**
 * Starts a thread with the flags of this process, if threads accept them. Flags that apply to the whole process, such
 * as `--max-old-space-size`, are named in an error.
 */
const startThread = (options: WorkerThreads.WorkerOptions, inherited = process.execArgv): WorkerThreads.Worker => {
  try {
    // Sockets close the pipes to processes. A thread that tracked these descriptors would close them a second time.
    const untracked = { trackUnmanagedFds: false }
    return new WorkerThreads.Worker(ownFile(), { ...options, ...untracked, execArgv: [...inherited, ...flags] })
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    const left = inherited.filter((flag) => !message.includes(flag))
    if (code !== "ERR_WORKER_INVALID_EXEC_ARGV" || left.length === inherited.length) {
      throw error
    }
    return startThread(options, left)
  }
}

/** The file of this program, which may have been started through a link. */
const ownFile = (): string => realpathSync(process.argv[1] ?? "")

/**
 * Runs the command of this process on a thread, and exits with the thread's result. Fails if a node blocks the thread,
 * which could not even react to Ctrl-C itself, and with `CannotRun` if the thread's heap runs out.
 *
 * An interruption ends the thread at once, unless the command `cleansUp`. It is then interrupted too, and has five
 * seconds to end.
 */
export const continueOnThread = Effect.fnUntraced(function* ({
  cleansUp = false,
  readsInput = false
}: {
  readonly cleansUp?: boolean
  readonly readsInput?: boolean
}): Effect.fn.Return<never, CannotRun | NodeFailed> {
  const watched = newCounts()
  const worker = startThread({
    argv: process.argv.slice(2),
    stdin: readsInput,
    // Half of V8's default. Long histories then take less memory, and no more CPU time.
    resourceLimits: { maxYoungGenerationSizeMb: 96 },
    workerData: { watched: watched.buffer, isTerminal: process.stdout.isTTY, cleansUp }
  })
  if (readsInput) {
    process.stdin.pipe(worker.stdin!)
  }
  const ended = Effect.callback<never, CannotRun | NodeFailed>((resume) => {
    worker.on("error", (error) => {
      // The exit that follows an error has code 1, which would mean an invalid run.
      worker.removeAllListeners("exit")
      resume(
        isOutOfMemory(error as NodeJS.ErrnoException)
          ? Effect.fail(watched[0]! > 0 ? exhaustedHeap({ watched }) : Heap.ranOut)
          : Effect.die(error)
      )
    })
    worker.on("exit", async (code) => {
      await Promise.all([finished(worker.stdout), finished(worker.stderr)])
      // An exiting process drops unwritten output.
      process.stdout.write("", () => process.stderr.write("", () => process.exit(code)))
    })
  })
  const terminate = Effect.promise(() => {
    worker.removeAllListeners("exit")
    return worker.terminate()
  })
  // The exit of the thread ends this process, and thereby the wait.
  const interrupt = Effect.andThen(
    Effect.sync(() => worker.postMessage("interrupt", [])),
    Effect.sleep("5 seconds")
  )
  return yield* Effect.raceFirst(ended, stuck({ watched, usage: usageOf(() => worker) })).pipe(
    Effect.onInterrupt(() => (cleansUp ? interrupt : Effect.void)),
    Effect.ensuring(terminate)
  )
})

/** On a worker thread: the counters that its guests share with the watching thread, see `Guest.watched`. */
export const ownCounts = (): Int32Array => {
  const shared: unknown = WorkerThreads.workerData?.watched
  return shared instanceof SharedArrayBuffer ? new Int32Array(shared) : newCounts()
}

/** On a thread of a pool: shares the seed that it is about to run, since a blocked thread could not report it later. */
export const shareSeed = (seed: number): void => {
  const shared: Float64Array = WorkerThreads.workerData.seed
  shared[0] = seed
}

/** On a thread of a pool: shares the run that it shrinks. This message arrives even if a node loops next. */
export const shareShrinking = (whole: StoppedShrinking.WholeRun | undefined): void => {
  const port: WorkerThreads.MessagePort = WorkerThreads.workerData.shrinking
  port.postMessage(whole, [])
}

const newCounts = (): Int32Array<SharedArrayBuffer> => new Int32Array(new SharedArrayBuffer(1024))

interface Watched {
  /** The thread's counters, see `Guest.watched`. */
  readonly watched: Int32Array
  readonly usage: ReturnType<typeof usageOf>
}

type Thread = Effect.Success<typeof start>

const start = Effect.gen(function* () {
  const watched = newCounts()
  const seed = new Float64Array(new SharedArrayBuffer(Float64Array.BYTES_PER_ELEMENT))
  const workers: Array<WorkerThreads.Worker> = []
  let ranOutOfMemory = false
  const ports: Array<WorkerThreads.MessagePort> = []
  // Node keeps a port that has unread messages, even after its thread has ended.
  yield* Effect.addFinalizer(() => Effect.sync(() => ports.forEach((port) => port.close())))
  const spawn = () => {
    const { port1, port2 } = new WorkerThreads.MessageChannel()
    ports.push(port1)
    const workerData = { watched: watched.buffer, seed, shrinking: port2 }
    const worker = startThread({ argv: ["thread"], workerData, transferList: [port2] })
    worker.on("error", (error) => {
      ranOutOfMemory = isOutOfMemory(error as NodeJS.ErrnoException)
    })
    workers.push(worker)
    return worker
  }
  const protocol = yield* Effect.orDie(
    Layer.build(RpcClient.layerProtocolWorker({ size: 1 }).pipe(Layer.provide(NodeWorker.layer(spawn))))
  )
  const client = yield* RpcClient.make(TestRpcs).pipe(Effect.provideContext(protocol))

  // The protocol interrupts a call with a message, and gives a thread five seconds to end. A thread that runs nodes
  // in-process does not read messages while it computes, and has nothing to clean up, so there is no need to wait for
  // it. A thread that has started processes reads at once, and ends them.
  const terminate = Effect.promise(() => Promise.all(workers.map((worker) => worker.terminate())))

  const usage = usageOf(() => workers[0]!)
  const shrinking = () => lastMessage(ports.at(-1)!) as StoppedShrinking.WholeRun | undefined
  return { client, terminate, watched, seed, shrinking, usage, isOutOfMemory: () => ranOutOfMemory }
})

/** Takes all messages that wait at a port, and returns the last one. */
const lastMessage = (port: WorkerThreads.MessagePort): unknown => {
  let last: unknown
  for (let next; (next = WorkerThreads.receiveMessageOnPort(port)) !== undefined;) {
    last = next.message
  }
  return last
}

const isOutOfMemory = (error: NodeJS.ErrnoException): boolean => error.code === "ERR_WORKER_OUT_OF_MEMORY"

/** The memory and the CPU time of a thread. A thread reports them even while it computes, once it has started. */
const usageOf = (workerOf: () => WorkerThreads.Worker) =>
  Effect.tryPromise(async () => {
    const worker = workerOf()
    const memory = await worker.getHeapStatistics()
    const cpu = await worker.cpuUsage()
    return { heap: memory.used_heap_size, external: memory.external_memory, cpuMillis: (cpu.user + cpu.system) / 1000 }
  }).pipe(Effect.retry(Schedule.spaced("200 millis")), Effect.orDie)

/** The CPU time that a node may take without a pause. */
const maxComputing = Duration.seconds(10)

/**
 * Fails once a node has computed for so long that it will never wait for anything, or uses too much memory meanwhile.
 * The thread cannot notice this itself, since the node keeps it busy.
 */
const stuck = (thread: Watched): Effect.Effect<never, NodeFailed> =>
  Effect.gen(function* () {
    const { watched } = thread
    let [node, begun] = watched
    let { cpuMillis: beganMillis } = yield* thread.usage
    for (;;) {
      yield* Effect.sleep("200 millis")
      const { cpuMillis, external, heap } = yield* thread.usage
      const isSame = node! > 0 && watched[0] === node && watched[1] === begun
      // The heap also holds the history and some garbage, so it only counts while one node computes for long.
      if (watched[0]! > 0 && external + (isSame ? heap : 0) > maxBytes) {
        return yield* tooLarge(thread)
      }
      if (!isSame) {
        ;[node, begun] = watched
        beganMillis = cpuMillis
      } else if (cpuMillis - beganMillis > Duration.toMillis(maxComputing)) {
        const text =
          `has computed for ${Duration.format(maxComputing)} without reading a message, waiting or looking at the clock, ` +
          "and time stands still meanwhile; the usual cause is a loop that polls, such as Go's select with an empty " +
          "default: wait or sleep in it, or run the program as processes"
        return yield* failure(thread, text)
      }
    }
  })

const tooLarge = (thread: Pick<Watched, "watched">): NodeFailed =>
  failure(
    thread,
    `was computing when all nodes together used more than ${maxBytes / 2 ** 20} MiB of memory, expected them to use less`
  )

/** A larger heap only helps if this one is smaller than the memory that nodes may use. */
const exhaustedHeap = (thread: Pick<Watched, "watched">): NodeFailed =>
  Heap.limitBytes() < maxBytes ? failure(thread, `was computing when ${Heap.remedy}`) : tooLarge(thread)

/** The failure of the node that is computing. */
const failure = ({ watched }: Pick<Watched, "watched">, text: string): NodeFailed =>
  new NodeFailed({ node: NodeId.make(String.fromCharCode(...watched.subarray(3, 3 + watched[2]!))), text, log: [] })

/** The errors of calls. A defect comes with the stack of the worker thread. */
const failing = { error: CannotRun, defect: Schema.Defect({ includeStack: true }) }

const runCall = { ...failing, payload: { plan: TestPlan, output: Output }, error: Schema.Union([CannotRun, RunFailed]) }

/**
 * Runs one test. The report travels as text, because an exact number in it, see `ExactNumber`, cannot be cloned into
 * another thread.
 */
export const Run = Rpc.make("run", { ...runCall, success: Line })

/** Runs one test and streams its progress; the report is the last element. */
const Follow = Rpc.make("follow", { ...runCall, success: Schema.Union([Progress, Line]), stream: true })

/** Runs `TestRun.complete`. */
const Complete = Rpc.make("complete", {
  ...failing,
  payload: { whole: StoppedShrinking.WholeRun, remarks: Schema.Array(Schema.String), hasPage: Schema.Boolean },
  success: Line
})

const Count = Rpc.make("count", { ...failing, payload: { plan: TestPlan, seeds: Seeds }, success: Counted })

/** Explores a plan and streams the number of orders tried; the result is the last element. */
const Explore = Rpc.make("explore", {
  ...failing,
  payload: { plan: TestPlan, bounds: Bounds },
  success: Schema.Union([Schema.Int, Explored]),
  stream: true
})

const TryFuture = Rpc.make("future", {
  ...failing,
  payload: { plan: TestPlan, failure: Failure, future: Schema.optionalKey(Future) },
  success: TriedFuture
})

const Silence = Rpc.make("silence", {
  ...failing,
  payload: { plan: TestPlan, isolated: Schema.Boolean },
  success: Schema.Finite
})

const Page = Rpc.make("page", {
  ...failing,
  payload: { folder: Schema.String, name: Schema.String },
  success: Schema.OptionFromNullOr(Schema.String)
})

/** See `Garbage.hasLeaked`. */
const HasLeaked = Rpc.make("hasLeaked", { success: Schema.Boolean })

/** The calls that a worker thread answers, one at a time. */
export class TestRpcs extends RpcGroup.make(
  Run,
  Follow,
  Complete,
  Count,
  Explore,
  TryFuture,
  Silence,
  Page,
  HasLeaked
) {}
