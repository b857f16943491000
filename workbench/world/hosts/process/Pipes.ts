/**
 * Starts a process whose stdin, stdout and stderr are pipes, as under Maelstrom. Node itself connects them to sockets,
 * which Linux refuses to open as `/dev/stdin` or `/dev/stderr`.
 */
import { Effect, FileSystem, Function, Option, PlatformError, Record, Sink, Stream } from "effect"
import { ChildProcess, ChildProcessSpawner } from "effect/process"
import { execFileSync } from "node:child_process"
import { closeSync, openSync } from "node:fs"
import { Socket } from "node:net"

/** Starts a process with pipes. Falls back to sockets outside Linux, or if named pipes cannot be created. */
export const spawn = Effect.fnUntraced(function* (command: ChildProcess.StandardCommand) {
  const pipes = process.platform === "linux" ? yield* Effect.option(openPipes()) : Option.none()
  if (Option.isNone(pipes)) {
    return yield* command
  }
  const [input, output, errors] = pipes.value
  const theirs = { stdin: input.read, stdout: output.write, stderr: errors.write }
  // The spawner passes descriptors on to Node, although its types do not list them.
  const streams = Record.map(theirs, (fd) => ({ stream: fd as never }))
  const [stdin, stdout, stderr] = yield* Effect.all([
    socketOf(input.write, false),
    socketOf(output.read),
    socketOf(errors.read)
  ])
  const handle = yield* ChildProcess.make(command.command, command.args, { ...command.options, ...streams }).pipe(
    Effect.ensuring(Effect.sync(() => Object.values(theirs).forEach(closeSync)))
  )
  return ChildProcessSpawner.makeHandle({
    ...handle,
    stdin: sinkOf(stdin),
    stdout: streamOf(stdout),
    stderr: streamOf(stderr)
  })
})

/** Node cannot create anonymous pipes, so these have names until both of their ends are open. */
const openPipes = Effect.fnUntraced(function* () {
  const cwd = yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped()
  const open = (name: string) => {
    // Opening one end blocks until the other end is open.
    const both = openSync(`${cwd}/${name}`, "r+")
    const ends = { read: openSync(`${cwd}/${name}`, "r"), write: openSync(`${cwd}/${name}`, "w") }
    closeSync(both)
    return ends
  }
  return yield* Effect.try(() => {
    execFileSync("mkfifo", ["0", "1", "2"], { cwd, stdio: "ignore" })
    return [open("0"), open("1"), open("2")] as const
  })
}, Effect.scoped)

const socketOf = (fd: number, readable = true) =>
  Effect.acquireRelease(
    Effect.sync(() => new Socket({ fd, readable, writable: !readable }).on("error", Function.constVoid)),
    (socket) => Effect.sync(() => socket.destroy())
  )

/** The process sees the end of its input when the writer stops. */
const sinkOf = (socket: Socket) =>
  Sink.forEach((bytes: Uint8Array) =>
    Effect.callback<void, PlatformError.PlatformError>(
      (resume) => void socket.write(bytes, (error) => resume(error ? Effect.fail(failure(error)) : Effect.void))
    )
  ).pipe(Sink.ensuring(Effect.sync(() => socket.destroy())))

const streamOf = (socket: Socket) => Stream.fromAsyncIterable<Uint8Array, PlatformError.PlatformError>(socket, failure)

const failure = (cause: unknown) =>
  PlatformError.systemError({ _tag: "Unknown", module: "Pipes", method: "spawn", cause })
