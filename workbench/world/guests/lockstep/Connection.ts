/**
 * The simulator's end of the connection to one process in lock step. `native/turns.c` is the other end.
 *
 * A socket carries the turns. The simulator sends frames: the monotonic time, the wall time and the length of the
 * input, as integers of 64 bits, and then the input. The first turn has `GLOMERS_START` in the environment instead. The
 * process answers with a line:
 *
 * - `wait <pid> <nanoseconds until its next timer, or -1> <whether stdout has output> <whether stderr has>
 *   <whether it has started threads>`
 * - `refuse <kind> <call>`, if the program has made a call that cannot be simulated.
 *
 * Output stays in its pipes until the turn is over, so a turn wakes the simulator only once.
 */
import { Function } from "effect"
import { spawn } from "node:child_process"
import { closeSync, constants, openSync, readSync } from "node:fs"
import type { Duplex } from "node:stream"
import { StringDecoder } from "node:string_decoder"
import { splitLines } from "../Guest.ts"
import type { Workplace } from "../../hosts/Workplace.ts"
import type { Library } from "./Library.ts"

export interface Clocks {
  readonly monotonicNanos: bigint
  readonly wallNanos: bigint
}

export interface Start extends Clocks {
  readonly library: Library
  readonly command: ReadonlyArray<string>
  readonly workplace: Workplace
  readonly seed: number
  /** The process id that the program sees. */
  readonly pid: number
}

export interface Listener {
  stdout(text: string): void
  stderr(text: string): void
  /** The turn is over. `pid` is the real id of the process whose threads all wait. */
  waits(pid: number, delayNanos: number | undefined, hasThreads: boolean): void
  refuses(kind: string, call: string): void
  /** `how` completes a sentence that begins with the node's name. */
  ended(how: string): void
}

export type Connection = ReturnType<typeof open>

/** Starts the process, and thereby its first turn. */
export const open = (start: Start, listener: Listener) => {
  const launcher = spawn(start.library.launcher, [start.library.preload, ...start.command], {
    cwd: start.workplace.cwd,
    env: environmentOf(start),
    stdio: ["ignore", "ignore", "ignore", "pipe"],
    // Ctrl-C is for glomers, and must not look like a failure of the node.
    detached: true
  })
  const control = launcher.stdio?.[3] as Duplex | undefined
  let pipes: { readonly stdout: Pipe; readonly stderr: Pipe } | undefined

  /** Returns whether there was any output. */
  const readOutput = (hasStdout = true, hasStderr = true): boolean =>
    [hasStderr && pipes?.stderr.read(), hasStdout && pipes?.stdout.read()].includes(true)
  const onLine = (line: string) => {
    const [word, subject = "", ...rest] = line.split(" ")
    if (word === "wait") {
      const [delay, hasStdout, hasStderr, hasThreads] = rest
      readOutput(hasStdout === "1", hasStderr === "1")
      listener.waits(Number(subject), delay === "-1" ? undefined : Number(delay), hasThreads === "1")
    } else if (word === "refuse") {
      readOutput()
      listener.refuses(subject, rest.join(" "))
    } else {
      connect()
    }
  }
  /** The launcher has created the pipes, and waits until they have a reader. */
  const connect = () => {
    try {
      pipes = {
        stdout: openPipe(`/proc/${launcher.pid}/fd/1`, listener.stdout),
        stderr: openPipe(`/proc/${launcher.pid}/fd/2`, listener.stderr)
      }
      control!.write("\n")
    } catch (error) {
      listener.ended(`could not be started: ${(error as Error).message}`)
    }
  }
  control?.setEncoding("latin1").on("data", splitLines(onLine)).on("error", Function.constVoid)
  const gone = new Promise<void>((resolve) => {
    launcher.on("error", ({ message }) => {
      listener.ended(`could not be started: ${message}`)
      resolve()
    })
    launcher.on("exit", (code, signal) => {
      readOutput()
      listener.ended(signal === null ? `exited with code ${code}` : `was ended by ${signal}`)
      resolve()
    })
  })

  return {
    /** The ancestor of all processes of the node. */
    launcherPid: launcher.pid,
    /** Begins the next turn. */
    send: ({ monotonicNanos, wallNanos }: Clocks, input: string): void => {
      const frame = Buffer.allocUnsafe(headerBytes + Buffer.byteLength(input))
      frame.writeBigInt64LE(monotonicNanos, 0)
      frame.writeBigInt64LE(wallNanos, 8)
      frame.writeBigInt64LE(BigInt(frame.write(input, headerBytes)), 16)
      control?.write(frame)
    },
    /** Empties the pipes during a long turn, since the process blocks while they are full. */
    readOutput,
    /** Kills all processes of the node, and resolves when they are gone. */
    close: (): Promise<void> => {
      launcher.kill("SIGTERM")
      control?.destroy()
      pipes?.stdout.close()
      pipes?.stderr.close()
      pipes = undefined
      return gone
    }
  }
}

const headerBytes = 24

const environmentOf = ({ monotonicNanos, pid, seed, wallNanos, workplace }: Start): NodeJS.ProcessEnv => ({
  ...process.env,
  ...workplace.env,
  GLOMERS_START: [monotonicNanos, wallNanos, seed, pid].join(" "),
  // A run that compiles modules would have other addresses than the next run, which loads them from the cache.
  PYTHONDONTWRITEBYTECODE: "1",
  // The JVM would lock a file that is named after its process id, which the nodes of other tests have too.
  JAVA_TOOL_OPTIONS: `${process.env["JAVA_TOOL_OPTIONS"] ?? ""} -XX:+PerfDisableSharedMem`.trim()
})

type Pipe = ReturnType<typeof openPipe>

const openPipe = (path: string, print: (text: string) => void) => {
  const fd = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK)
  const decoder = new StringDecoder()
  return {
    read: () => {
      let length = 0
      try {
        length = readSync(fd, buffer)
      } catch {
        // The pipe is empty.
      }
      if (length > 0) {
        print(decoder.write(buffer.subarray(0, length)))
      }
      return length > 0
    },
    close: () => closeSync(fd)
  }
}

/** As large as the largest pipe, so one read empties a pipe. */
const buffer = Buffer.allocUnsafe(2 ** 20)
