/**
 * WASI's calls for files and folders, on the simulated disk of a node.
 *
 * Each call that reads or changes the disk suspends the program for as long as the disk takes, fails with `EIO` while
 * the disk fails, and does not return while it hangs. What was not synced may be lost in a crash.
 *
 * After `wasi_snapshot_preview1.witx`
 * (https://github.com/WebAssembly/WASI/blob/main/legacy/preview1/witx/wasi_snapshot_preview1.witx).
 */
import { Function } from "effect"
import type { SimulatedFile, Volume } from "../disk/SimulatedDisk.ts"
import * as Folders from "./Folders.ts"
import { errno, type Memory } from "./Memory.ts"

/** Suspends the program until `resume` is called. */
export type Suspend = <A>(until: (resume: (value: A) => void) => void) => Promise<A>

interface Handle extends Folders.OpenFile {
  /** Relative to the root. The path of any other folder than the root ends in a slash. */
  readonly path: string
  /** The permitted calls, as a set of bits. */
  readonly rights: bigint
  flags: number
  /** The folder's entries when the program began to list it. */
  listed: ReadonlyArray<string>
}

/** Returns an error number, at once or later. WebAssembly reads `undefined` as 0, which means success. */
export type Call = (...args: Array<any>) => number | void | Promise<number>
export type Calls = Readonly<Record<string, Call>>

/** The first descriptor after stdin, stdout and stderr is the root folder, which all paths are relative to. */
const rootFd = 3

export const make = (disk: Volume, memory: Memory, suspend: Suspend, now: () => bigint): Calls => {
  // The root is also the working directory, where programs call their own files `tmp` too.
  const folders = Folders.make(disk, [""], now, "tmp")
  const { contentsOf, entryAt, fileAt, folderAt, inodeOf, linksOf, problemAbove, resize } = folders
  const handles = new Map<number, Handle>()

  const perform = async (work: () => Result) =>
    (await suspend<number | undefined>((resume) => disk.operate(() => numberOf(work()), resume))) ?? errno.io
  const sync = async ({ file }: Handle) => ((await suspend(disk.sync(file))) === undefined ? errno.io : errno.success)

  const withHandle =
    (call: (handle: Handle, ...args: Array<any>) => ReturnType<Call>): Call =>
    (fd: number, ...args) => {
      const handle = handles.get(fd)
      return handle === undefined ? errno.badf : call(handle, ...args)
    }
  const withFile = (right: bigint, call: Parameters<typeof withHandle>[0], refusal: number = errno.badf): Call =>
    withHandle((handle, ...args) =>
      handle.isFolder ? errno.isdir : (handle.rights & right) === right ? call(handle, ...args) : refusal
    )
  /** A call that is given a folder, and a path relative to it. */
  const withPath = (call: (path: string, ...args: Array<any>) => Result): Call =>
    withHandle((handle, at: number, length: number, ...args) => {
      const text = memory.text(at, length)
      const path = resolve(handle.path, text)
      return perform(() => (text.endsWith("/") && fileAt(path) !== undefined ? errno.notdir : call(path, ...args)))
    })
  const withPaths = (call: (from: string, to: string) => Result): Call =>
    withPath((from, fd: number, at: number, length: number) => {
      const folder = handles.get(fd)
      return folder === undefined ? errno.badf : call(from, resolve(folder.path, memory.text(at, length)))
    })
  const withEntry = (call: (entry: SimulatedFile, path: string, ...args: Array<any>) => Result): Call =>
    following(withPath((path, ...args) => (entryAt(path) ? call(entryAt(path)!, path, ...args) : folders.absent(path))))

  const setTimes = ({ times }: SimulatedFile, accessed: bigint, modified: bigint, flags: number) => {
    if (flags > 15) {
      return errno.inval
    }
    times.changed = now()
    const choose = (before: bigint, given: bigint, which: number) =>
      (which & 1) !== 0 ? given : (which & 2) !== 0 ? times.changed : before
    times.accessed = choose(times.accessed, accessed, flags)
    times.modified = choose(times.modified, modified, flags >> 2)
    return errno.success
  }

  const writeStat = (at: number, file: SimulatedFile, isFolder: boolean) => {
    const { accessed, changed, modified } = file.times
    const type = isFolder ? fileType.folder : fileType.file
    const numbers = [0, inodeOf(file), type, isFolder ? 1 : linksOf(file), file.size].map(BigInt)
    for (const [index, each] of [...numbers, accessed, modified, changed].entries()) {
      memory.setU64(at + 8 * index, each)
    }
  }

  const read = (handle: Handle, vectors: number, length: number, result: number, offset?: number) =>
    perform(() => memory.setU32(result, folders.read(handle, memory.buffers(vectors, length), offset)))
  const write = async (handle: Handle, vectors: number, length: number, result: number, offset?: number) => {
    // The data enters the page cache at once, even if the disk fails. A crash during the call may keep any part of it.
    const total = folders.write(handle, memory.buffers(vectors, length), (handle.flags & append) !== 0, offset)
    const code = await perform(Function.constVoid)
    if (code !== errno.success) {
      return code
    }
    memory.setU32(result, total)
    return (handle.flags & syncFlags) === 0 ? errno.success : sync(handle)
  }

  const open = (path: string, file: SimulatedFile, rights: bigint, flags: number): number => {
    const isFolder = path === "" || path.endsWith("/")
    return Folders.addDescriptor(handles, { path, file, isFolder, rights, flags, position: 0, listed: [] })
  }
  open("", folderAt("")!, ~right.read, 0)

  return {
    fd_prestat_get: (fd: number, result: number) => {
      if (fd !== rootFd) {
        return errno.badf
      }
      memory.setU32(result, 0)
      memory.setU32(result + 4, 1)
      return errno.success
    },
    fd_prestat_dir_name: (_fd: number, at: number) => memory.bytes(at, 1).set([0x2f]),
    fd_fdstat_get: withHandle(({ flags, isFolder, rights }, at: number) => {
      memory.bytes(at, 24).fill(0)
      memory.data().setUint8(at, isFolder ? fileType.folder : fileType.file)
      memory.data().setUint16(at + 2, flags, true)
      memory.setU64(at + 8, rights)
      memory.setU64(at + 16, ~0n)
    }),
    fd_fdstat_set_flags: withHandle((handle, flags: number) => {
      handle.flags = flags
    }),
    fd_filestat_get: withHandle(({ file, isFolder }, at: number) => writeStat(at, file, isFolder)),
    fd_filestat_set_times: withHandle(({ file }, accessed: bigint, modified: bigint, flags: number) =>
      setTimes(file, accessed, modified, flags)
    ),
    fd_advise: withHandle(Function.constVoid),
    fd_allocate: withFile(right.write, ({ file }, offset: bigint, length: bigint) =>
      perform(() => (offset + length > file.size ? resize(file, Number(offset + length)) : undefined))
    ),
    fd_filestat_set_size: withFile(
      right.write,
      ({ file }, size: bigint) => perform(() => resize(file, Number(size))),
      errno.inval
    ),
    fd_close: (fd: number) => (handles.delete(fd) ? errno.success : errno.badf),
    fd_renumber: (from: number, to: number) => {
      const handle = handles.get(from)
      if (handle === undefined || !handles.has(to)) {
        return errno.badf
      }
      handles.delete(from)
      handles.set(to, handle)
      return errno.success
    },
    fd_sync: withHandle(sync),
    fd_datasync: withHandle(sync),
    fd_tell: withFile(0n, ({ position }, result: number) => memory.setU64(result, BigInt(position))),
    fd_seek: withFile(0n, (handle, offset: bigint, whence: number, result: number) => {
      const position = Number(offset) + [0, handle.position, handle.file.size][whence]!
      if (!(position >= 0)) {
        return errno.inval
      }
      handle.position = position
      memory.setU64(result, BigInt(position))
      return errno.success
    }),
    fd_read: withFile(right.read, read),
    fd_pread: withFile(right.read, (handle, vectors: number, length: number, offset: bigint, result: number) =>
      read(handle, vectors, length, result, Number(offset))
    ),
    fd_write: withFile(right.write, write),
    fd_pwrite: withFile(right.write, (handle, vectors: number, length: number, offset: bigint, result: number) =>
      write(handle, vectors, length, result, Number(offset))
    ),
    fd_readdir: withHandle((handle, at: number, size: number, cookie: bigint, result: number) => {
      if (!handle.isFolder) {
        return errno.notdir
      }
      return perform(() => {
        // An entry keeps its cookie while others are deleted.
        handle.listed = cookie === 0n ? contentsOf(handle.path.slice(0, -1)) : handle.listed
        let used = 0
        for (const [index, path] of handle.listed.entries()) {
          const found = disk.entries().get(path)
          if (index < Number(cookie) || used === size || found === undefined) {
            continue
          }
          const isFile = !path.endsWith("/")
          const name = encoder.encode(path.slice(handle.path.length, isFile ? undefined : -1))
          const entry = new Uint8Array(24 + name.length)
          const data = new DataView(entry.buffer)
          data.setBigUint64(0, BigInt(index + 1), true)
          data.setBigUint64(8, BigInt(inodeOf(found)), true)
          data.setUint32(16, name.length, true)
          data.setUint8(20, isFile ? fileType.file : fileType.folder)
          entry.set(name, 24)
          // An entry that does not fit is truncated, which tells the program that more entries follow.
          const part = entry.subarray(0, size - used)
          memory.bytes(at + used, part.length).set(part)
          used += part.length
        }
        memory.setU32(result, used)
      })
    }),

    path_open: following(
      withPath((path, openFlags: number, rights: bigint, _inherited: bigint, flags: number, result: number): Result => {
        const has = (flag: number) => (openFlags & flag) !== 0
        const isNew = has(creates) && folders.occupantOf(path) === undefined
        const folder = isNew ? undefined : folderAt(path)
        if (has(creates) && has(exclusive) && !isNew) {
          return errno.exist
        }
        if (folder !== undefined) {
          return has(creates | truncate) || (rights & right.write) !== 0n
            ? errno.isdir
            : memory.setU32(result, open(path === "" ? path : `${path}/`, folder, rights & ~right.read, flags))
        }
        if (problemAbove(path) !== undefined || (fileAt(path) === undefined && !has(creates))) {
          return folders.absent(path)
        }
        const file = fileAt(path) ?? folders.create(path)
        if (has(folderOnly)) {
          return errno.notdir
        }
        if (has(truncate)) {
          resize(file, 0)
        }
        memory.setU32(result, open(path, file, rights, flags))
      })
    ),
    path_filestat_get: withEntry((entry, path, result: number) => writeStat(result, entry, fileAt(path) === undefined)),
    path_filestat_set_times: withEntry((entry, _path, accessed: bigint, modified: bigint, flags: number) =>
      setTimes(entry, accessed, modified, flags)
    ),
    path_create_directory: withPath(folders.createFolder),
    path_remove_directory: withPath(folders.removeFolder),
    path_unlink_file: withPath(folders.unlink),
    path_rename: withPaths(folders.rename),
    path_link: following(withPaths(folders.link)),
    path_readlink: withPath((path) => (entryAt(path) === undefined ? folders.absent(path) : errno.inval))
  }
}

/** Ignores the argument that asks to follow symbolic links, since the disk has none. */
const following =
  (call: Call): Call =>
  (fd, _follow, ...args) =>
    call(fd, ...args)

type Result = Folders.Problem | number | void

/** WASI's number for an error. */
const numberOf = (result: Result): number =>
  typeof result === "string" ? errno[result.slice(1).toLowerCase() as keyof typeof errno] : (result ?? errno.success)

/** Resolves `.` and `..` to a path relative to the root. `..` never leaves the root. */
const resolve = (folder: string, path: string): string => {
  const parts: Array<string> = []
  for (const part of `${path.startsWith("/") ? "" : folder}${path}`.split("/")) {
    if (part === "..") {
      parts.pop()
    } else if (part !== "" && part !== ".") {
      parts.push(part)
    }
  }
  return parts.join("/")
}

const encoder = new TextEncoder()

const fileType = { folder: 3, file: 4 } as const
/** The rights that a file can lack. The others are obsolete, and programs request all of them. */
const right = { read: 1n << 1n, write: 1n << 6n } as const

/** Flags of `path_open`. */
const [creates, folderOnly, exclusive, truncate] = [1, 2, 4, 8] as const

/** Flags of a descriptor: `append`, and `dsync` and `sync`, which sync each write. */
const append = 1
const syncFlags = 2 | 16
