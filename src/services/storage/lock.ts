/**
 * The lock of a folder. Node has no `flock`, so the lock is the directory `lock.owner`, with one entry that is named
 * after its process. A process takes the lock by renaming a directory of its own to `lock.owner`, which fails unless
 * that is missing or empty. No name is used twice, so removing the entry of a dead owner never harms a successor.
 *
 * The entry is a Unix socket on which the owner listens. Unlike a process id, a socket shows other containers whether
 * its owner is alive. Without sockets (simulated disks, systems other than Linux, Node before 20.16) it is a file.
 *
 * Release 0.2.0 knows only the file `lock`, with a process id. So the owner also writes that file, and adds a plus sign
 * to the id: 0.2.0 reads the same number, and later releases ignore the file.
 */
import { Effect, FileSystem, Option, type Scope } from "effect"
import { textOf } from "../Files.ts"
import { FolderInUse, StorageError } from "./StorageError.ts"

/** Locks an existing folder until the scope closes. Fails while its owner runs or is paused, but not after a kill. */
export const lock = Effect.fn("Storage.lock")(function* (
  folder: string
): Effect.fn.Return<void, StorageError | FolderInUse, FileSystem.FileSystem | Scope.Scope> {
  const fileSystem = yield* FileSystem.FileSystem
  // Not from the seeded `Random`: it must differ between processes.
  const name = `${process.pid}-${globalThis.crypto.randomUUID()}`
  const [owners, own, pidFile] = [`${folder}/lock.owner`, `${folder}/lock.${name}`, `${folder}/lock`]
  const inUse = (pid: number, hint: string) =>
    new FolderInUse({ text: `${folder} is in use by process ${pid}: end it first (${hint})` })
  let server: { close(): void } | undefined

  const removeDeadOwner = Effect.gen(function* () {
    for (const entry of yield* fileSystem.readDirectory(owners)) {
      const pid = Number.parseInt(entry)
      const isSocket = (yield* fileSystem.stat(`${owners}/${entry}`)).type === "Socket"
      if (yield* isSocket ? isListening(owners, entry) : isRunning(pid)) {
        return yield* inUse(pid, isSocket ? "it may be in a container" : `if that is another program, remove ${owners}`)
      }
      yield* fileSystem.remove(`${owners}/${entry}`)
    }
  }).pipe(Effect.catchReason("PlatformError", "NotFound", () => Effect.void))

  const acquire = Effect.gen(function* () {
    const pid = Option.getOrElse(yield* textOf(pidFile), () => "")
    if (!pid.startsWith("+") && (yield* isRunning(Number(pid)))) {
      return yield* inUse(Number(pid), `if that is another program, remove ${pidFile}`)
    }
    yield* fileSystem.makeDirectory(own)
    const writeFile = Effect.as(fileSystem.writeFileString(`${own}/${name}`, ""), undefined)
    server = yield* Effect.catch(listen(own, name), () => writeFile)
    yield* Effect.retry(Effect.andThen(removeDeadOwner, fileSystem.rename(own, owners)), {
      // Another process was faster.
      while: (error) => error._tag === "PlatformError" && ["ENOTEMPTY", "EEXIST"].includes(codeOf(error.reason.cause))
    })
    yield* fileSystem.writeFileString(pidFile, `+${process.pid}`)
  }).pipe(Effect.catchTag("PlatformError", (error) => Effect.fail(StorageError.because(error))))

  const release = Effect.gen(function* () {
    if (yield* fileSystem.exists(`${owners}/${name}`)) {
      yield* fileSystem.remove(pidFile, { force: true })
      yield* fileSystem.rename(owners, own)
    }
    yield* fileSystem.remove(own, { recursive: true })
  }).pipe(Effect.ignore, Effect.ensuring(Effect.sync(() => server?.close())))

  const acquireOrCleanUp = Effect.onError(acquire, () => release)
  yield* Effect.acquireRelease(acquireOrCleanUp, () => release)
})

const listen = (folder: string, name: string): Effect.Effect<{ close(): void }, unknown> =>
  withSocketPath(folder, name, (path, resolve, reject) => {
    const server = process.getBuiltinModule("node:net").createServer((socket) => socket.destroy())
    server.on("error", reject).listen({ path, exclusive: true, backlog: 1 }, () => resolve(server.unref()))
  })

/** Only a refusal proves that the owner has ended. The queue of a paused owner fills up, which is another error. */
const isListening = (folder: string, name: string): Effect.Effect<boolean> =>
  withSocketPath(folder, name, (path, resolve, reject) => {
    const socket = process.getBuiltinModule("node:net").connect(path, () => resolve(socket.destroy()))
    socket.on("error", reject)
  }).pipe(Effect.match({ onSuccess: () => true, onFailure: ({ cause }) => codeOf(cause) !== "ECONNREFUSED" }))

/**
 * The path of a socket has at most 107 bytes, and Node 20 silently cuts a longer one. A path through a descriptor of
 * the folder is always short. Node's modules are looked up on use, because browsers load this file too.
 */
const withSocketPath = <A>(
  folder: string,
  name: string,
  use: (path: string, resolve: (result: A) => void, reject: (error: Error) => void) => void
) =>
  Effect.acquireUseRelease(
    Effect.try(() => process.getBuiltinModule("node:fs").openSync(folder, "r")),
    (fd) => Effect.tryPromise(() => new Promise<A>((...settle) => use(`/proc/self/fd/${fd}/${name}`, ...settle))),
    (fd) => Effect.sync(() => process.getBuiltinModule("node:fs").closeSync(fd))
  )

/** Whether another process with this id exists, even one of another user. Id 0 would address the process group. */
const isRunning = (pid: number): Effect.Effect<boolean> =>
  Effect.try(() => pid > 0 && pid !== process.pid && process.kill(pid, 0)).pipe(
    Effect.catch(({ cause }) => Effect.succeed(codeOf(cause) === "EPERM"))
  )

const codeOf = (error: unknown): string => (error as NodeJS.ErrnoException | undefined)?.code ?? ""
