/**
 * The calls of `node:fs` on the simulated disk of a node, as functions that return or throw at once.
 *
 * Only files in the working directory and in the temporary one are on that disk. All others are those of this machine,
 * and can only be read. Files have no owners, permissions or symbolic links.
 */
import { Data } from "effect"
import { Buffer } from "node:buffer"
import * as RealFs from "node:fs"
import * as Path from "node:path"
import { dirname, join, parse, relative, resolve, sep } from "node:path"
import { fileURLToPath } from "node:url"
import { getSystemErrorMap } from "node:util"
import { constants } from "node:os"
import { SimulatedFile } from "../../disk/SimulatedDisk.ts"
import * as Folders from "./Folders.ts"
import type { Machine } from "./Guest.ts"

export interface Options {
  readonly machine: Machine
  /** The working directory, and the temporary one. */
  readonly home: string
  readonly temporary: string
  /** Takes what is written to the descriptors 1 and 2. */
  readonly print: (fd: 1 | 2, bytes: Uint8Array) => void
  /** Syncs a file before the current call is done, or a folder if there is no file. */
  readonly flush: (file: SimulatedFile | undefined) => void
}

type PathLike = RealFs.PathLike
type Content = string | NodeJS.ArrayBufferView
type Encoding = BufferEncoding | "buffer" | null

interface FileOptions {
  readonly encoding?: Encoding
  readonly flag?: string
  readonly flush?: boolean
}

interface ListOptions extends RealFs.RmOptions {
  readonly encoding?: Encoding
  readonly withFileTypes?: boolean
}

interface Part {
  readonly buffer?: NodeJS.ArrayBufferView
  readonly offset?: number | null | undefined
  readonly length?: number | null | undefined
  readonly position?: number | bigint | null | undefined
}

/** A path as the program gave it, and what is there. `entry` is undefined for a file of this machine. */
interface Place {
  readonly text: string
  readonly path: string
  readonly entry: string | undefined
  readonly file: SimulatedFile | undefined
  readonly folder: SimulatedFile | undefined
}

interface OpenFile {
  readonly place: Place
  /** Absent for a folder. */
  readonly file: SimulatedFile | undefined
  readonly flags: number
  position: number
}

/** The result of reads and writes: how many bytes, and the data that was given. */
export class Transfer extends Data.Class<{ readonly count: number; readonly data: unknown }> {}

const { O_ACCMODE, O_APPEND, O_CREAT, O_EXCL, O_RDONLY, O_RDWR, O_SYNC, O_TRUNC, O_WRONLY } = {
  O_ACCMODE: 3,
  ...RealFs.constants
}

export const make = ({ flush, home, machine, print, temporary }: Options) => {
  const { disk, random, wallNanos } = machine
  const open = new Map<number, OpenFile>()

  const folders = Folders.make(disk, [entryOf(home), entryOf(temporary)], wallNanos)
  const { touch } = folders
  const locate = (path: PathLike): Place => {
    if (typeof path !== "string" && !(path instanceof URL) && !Buffer.isBuffer(path)) {
      RealFs.accessSync(path)
    }
    const text = path instanceof URL ? fileURLToPath(path) : String(path)
    const full = text === "" ? "" : resolve(home, text)
    const isOwn = [home, temporary].some((root) => full === root || full.startsWith(root + sep))
    const entry = isOwn ? entryOf(full) : undefined
    return { text, path: full, entry, file: folders.fileAt(entry ?? ""), folder: folders.folderAt(entry ?? "") }
  }
  const own = (path: PathLike, call: string): Place & { readonly entry: string } => {
    const { entry, ...place } = locate(path)
    if (place.text === "") {
      throw problem("ENOENT", call, "")
    }
    if (entry === undefined) {
      throw new Error(`fs.${call} ${place.text} changes a file of this machine: use one in the working directory`)
    }
    return { entry, ...place }
  }
  const existing = (place: Place, call: string): SimulatedFile => {
    const found = place.file ?? place.folder
    refuse(found === undefined ? folders.absent(place.entry ?? "") : undefined, call, place)
    return found!
  }
  /** A call that changes the entries at its paths, or returns why it cannot. */
  const changing =
    (call: string, change: (from: string, to: string) => Folders.Problem | undefined) =>
    (...paths: ReadonlyArray<PathLike>): void => {
      const places = paths.slice(0, change.length).map((path) => own(path, call))
      refuse(change(places[0]!.entry, places.at(-1)!.entry), call, ...places)
    }
  const handleOf = (fd: number, call: string): OpenFile => {
    if (typeof fd !== "number") {
      RealFs.fstatSync(fd)
    }
    const found = open.get(fd)
    if (found === undefined) {
      throw problem("EBADF", call)
    }
    return found
  }
  /** An open file that this call may use, which its flags do not exclude. */
  const fileOf = (fd: number, call: string, excluded: number): OpenFile & { readonly file: SimulatedFile } => {
    const handle = handleOf(fd, call)
    if ((handle.flags & O_ACCMODE) === excluded) {
      throw problem(call === "ftruncate" ? "EINVAL" : "EBADF", call)
    }
    if (handle.file === undefined) {
      throw problem("EISDIR", call)
    }
    return handle as OpenFile & { readonly file: SimulatedFile }
  }
  const readFrom = (fd: number, into: Uint8Array, position?: number | bigint | null) => {
    if (fd === 0) {
      throw new Error("fs.readSync of stdin blocks the node: listen to process.stdin instead")
    }
    const handle = fileOf(fd, "read", O_WRONLY)
    const isHere = position === undefined || position === null || Number(position) < 0
    const found = handle.file.readAt(isHere ? handle.position : Number(position), into.length)
    into.set(found)
    handle.position += isHere ? found.length : 0
    return found.length
  }
  const writeTo = (fd: number, bytes: Uint8Array, position?: number | bigint | null) => {
    if (fd === 1 || fd === 2) {
      print(fd, bytes)
      return bytes.length
    }
    const handle = fileOf(fd, "write", O_RDONLY)
    const isHere = typeof position !== "number"
    const from = (handle.flags & O_APPEND) !== 0 ? handle.file.size : isHere ? handle.position : position
    handle.file.writeAt(from, bytes)
    touch(handle.file)
    handle.position = isHere ? from + bytes.length : handle.position
    if ((handle.flags & O_SYNC) !== 0) {
      flush(handle.file)
    }
    return bytes.length
  }
  /** Uses a file that is open, or opens it meanwhile. */
  const using = <A>(file: unknown, flags: string, use: (fd: number) => A): A => {
    const fd = typeof file === "object" && file !== null && "fd" in file ? file.fd : file
    if (typeof fd === "number") {
      return use(fd)
    }
    const opened = calls.open(fd as PathLike, flags)
    try {
      return use(opened)
    } finally {
      calls.close(opened)
    }
  }
  const statsOf = (file: SimulatedFile, isFile: boolean, options: RealFs.StatSyncOptions = {}) => {
    const { accessed, changed, created, modified } = file.times
    const size = isFile ? file.size : 4096
    const numbers = {
      dev: 1,
      mode: isFile ? 0o100644 : 0o40755,
      nlink: isFile ? folders.linksOf(file) : 2,
      uid: 0,
      gid: 0,
      rdev: 0,
      blksize: 4096,
      ino: folders.inodeOf(file) + 1,
      size,
      blocks: Math.ceil(size / 4096) * 8
    }
    const times = Object.entries({ atime: accessed, mtime: modified, ctime: changed, birthtime: created })
    const fields =
      options?.bigint === true
        ? [
            ...Object.entries(numbers).map(([name, value]) => [name, BigInt(value)]),
            ...times.map(([name, nanos]) => [`${name}Ms`, nanos / 1_000_000n]),
            ...times.map(([name, nanos]) => [`${name}Ns`, nanos])
          ]
        : [...Object.entries(numbers), ...times.map(([name, nanos]) => [`${name}Ms`, Number(nanos) / 1e6])]
    const prototype = options?.bigint === true ? bigStats : (RealFs.Stats.prototype as object)
    return Object.assign(Object.create(prototype) as object, Object.fromEntries(fields))
  }
  const stat = (call: string) => (path: PathLike, options?: RealFs.StatSyncOptions) => {
    const place = locate(path)
    if (place.entry === undefined) {
      return RealFs.statSync(path, options)
    }
    return options?.throwIfNoEntry === false && (place.file ?? place.folder) === undefined
      ? undefined
      : statsOf(existing(place, call), place.file !== undefined, options)
  }
  const setTimes = ({ times }: SimulatedFile, accessed: Time, modified: Time) => {
    times.accessed = nanosOf(accessed)
    times.modified = nanosOf(modified)
    times.changed = wallNanos()
  }
  const changeMode = (path: PathLike) => void calls.access(path)
  const copy = (from: PathLike, to: PathLike, mode: number, call: string) => {
    const [source, target] = [locate(from), own(to, call)]
    if (source.entry !== undefined && source.file === undefined) {
      refuse(source.folder === undefined ? folders.absent(source.entry) : "EISDIR", call, source, target)
    }
    if ((mode & RealFs.constants.COPYFILE_EXCL) !== 0 && target.file !== undefined) {
      refuse("EEXIST", call, source, target)
    }
    refuse(folders.problemAbove(target.entry), call, source, target)
    calls.writeFile(to, calls.readFile(from) as Uint8Array)
  }

  const calls = {
    open: (path: PathLike, flags: string | number | null = "r"): number => {
      const standard = descriptors.get(String(path))
      if (standard !== undefined) {
        return standard
      }
      const mode = flagsOf(flags ?? "r")
      const fd = Math.max(2, ...open.keys()) + 1
      const outside = locate(path)
      if (outside.entry === undefined && (mode & (O_ACCMODE | O_CREAT)) === O_RDONLY) {
        const copied = new SimulatedFile()
        copied.append(RealFs.readFileSync(path))
        open.set(fd, { place: outside, file: copied, flags: mode, position: 0 })
        return fd
      }
      const place = own(path, "open")
      const isNew = (place.file ?? place.folder) === undefined
      if (isNew) {
        const isCreated = (mode & O_CREAT) !== 0
        refuse(isCreated ? folders.problemAbove(place.entry) : folders.absent(place.entry), "open", place)
      } else if ((mode & O_EXCL) !== 0) {
        refuse("EEXIST", "open", place)
      } else if (place.folder !== undefined && (mode & (O_ACCMODE | O_CREAT)) !== O_RDONLY) {
        refuse("EISDIR", "open", place)
      }
      const file = isNew ? folders.create(place.entry) : place.file
      if (file !== undefined && file.size > 0 && (mode & O_TRUNC) !== 0) {
        folders.resize(file, 0)
      }
      open.set(fd, { place, file, flags: mode, position: 0 })
      return fd
    },
    close: (fd: number): void => {
      if (fd > 2 || typeof fd !== "number") {
        handleOf(fd, "close")
        open.delete(fd)
      }
    },
    fsync: (fd: number) => flush(handleOf(fd, "fsync").file),
    fdatasync: (fd: number) => flush(handleOf(fd, "fdatasync").file),
    read: (
      fd: number,
      first?: NodeJS.ArrayBufferView | Part,
      second?: number | Part | null,
      length?: number,
      position?: number
    ) => {
      const part = {
        ...partGiven(second, length, position),
        ...(ArrayBuffer.isView(first) ? { buffer: first } : first)
      }
      const buffer = part.buffer ?? Buffer.alloc(16_384)
      return new Transfer({ count: readFrom(fd, partOf(bytesOf(buffer), part), part.position), data: buffer })
    },
    write: (
      fd: number,
      data: Content,
      second?: number | Part | null,
      third?: number | string | null,
      fourth?: number
    ) => {
      if (typeof data === "string") {
        return new Transfer({ count: writeTo(fd, bytesOf(data, third as BufferEncoding), second as number), data })
      }
      const part = partGiven(second, third as number, fourth)
      return new Transfer({ count: writeTo(fd, partOf(bytesOf(data), part), part.position), data })
    },
    readv: (fd: number, buffers: ReadonlyArray<NodeJS.ArrayBufferView>, position?: number | null) => {
      let count = 0
      for (const buffer of buffers) {
        count += readFrom(fd, bytesOf(buffer), typeof position === "number" ? position + count : null)
      }
      return new Transfer({ count, data: buffers })
    },
    writev: (fd: number, buffers: ReadonlyArray<NodeJS.ArrayBufferView>, position?: number | null) =>
      new Transfer({
        count: writeTo(fd, Buffer.concat(buffers.map((each) => bytesOf(each))), position),
        data: buffers
      }),
    ftruncate: (fd: number, size = 0) => {
      folders.resize(fileOf(fd, "ftruncate", O_RDONLY).file, size)
    },
    truncate: (path: PathLike, size?: number) => using(path, "r+", (fd) => calls.ftruncate(fd, size)),
    readFile: (path: unknown, options?: FileOptions | Encoding) => {
      if (path === 0 || path === "/dev/stdin") {
        throw new Error("fs.readFileSync of stdin blocks the node: listen to process.stdin instead")
      }
      const { encoding, flag = "r" } = optionsOf(options)
      return using(path, flag, (fd) => {
        const { file, position } = fileOf(fd, "read", O_WRONLY)
        const bytes = Buffer.alloc(Math.max(0, file.size - position))
        readFrom(fd, bytes)
        return encodedAs(bytes, encoding)
      })
    },
    writeFile: (path: unknown, data: Content, options?: FileOptions | Encoding) => {
      const { encoding, flag = "w", flush: isFlushed } = optionsOf(options)
      const bytes = bytesOf(data, encoding)
      using(path, flag, (fd) => {
        writeTo(fd, bytes)
        if (isFlushed === true) {
          calls.fsync(fd)
        }
      })
    },
    appendFile: (path: unknown, data: Content, options?: FileOptions | Encoding) =>
      calls.writeFile(path, data, { flag: "a", ...optionsOf(options) }),
    stat: stat("stat"),
    lstat: stat("lstat"),
    fstat: (fd: number, options?: RealFs.StatSyncOptions) => {
      const { file, place } = handleOf(fd, "fstat")
      return statsOf(file ?? place.folder!, file !== undefined, options)
    },
    access: (path: PathLike, mode = 0) => {
      const place = locate(path)
      if (place.entry === undefined) {
        return RealFs.accessSync(path, mode)
      }
      existing(place, "access")
      if ((mode & RealFs.constants.X_OK) !== 0 && place.file !== undefined) {
        throw problem("EACCES", "access", place.text)
      }
    },
    realpath: (path: PathLike) => {
      calls.lstat(path)
      return locate(path).path
    },
    readdir: (path: PathLike, options?: ListOptions | Encoding): ReadonlyArray<unknown> => {
      const place = locate(path)
      const { encoding, recursive, withFileTypes } = (
        typeof options === "string" ? { encoding: options } : (options ?? {})
      ) as ListOptions
      if (place.entry === undefined) {
        return RealFs.readdirSync(path, options as { readonly withFileTypes: true })
      }
      if (place.folder === undefined) {
        refuse(place.file === undefined ? folders.absent(place.entry) : "ENOTDIR", "scandir", place)
      }
      const start = `${place.entry}/`
      const found =
        recursive === true
          ? [...disk.entries().keys()].filter((each) => each.startsWith(start) && each !== start)
          : folders.contentsOf(place.entry)
      return found.map((each) => {
        const name = each.slice(start.length).replace(/\/$/, "")
        if (withFileTypes !== true) {
          return encodedAs(Buffer.from(name), encoding ?? "utf8")
        }
        const { base, dir } = parse(join(place.text, name))
        return new Dirent(base, each.endsWith("/") ? 2 : 1, dir)
      })
    },
    glob: (pattern: string | ReadonlyArray<string>, { cwd = "." }: { readonly cwd?: PathLike } = {}) =>
      (calls.readdir(cwd, { recursive: true }) as ReadonlyArray<string>).filter((name) =>
        [pattern].flat().some((each) => Path.matchesGlob(name, each as string))
      ),
    opendir: (path: PathLike) => {
      const left = [...calls.readdir(path, { withFileTypes: true })]
      const readSync = () => left.shift() ?? null
      return {
        path: String(path),
        readSync,
        read: async () => readSync(),
        close: async () => {},
        closeSync: () => {},
        async *[Symbol.asyncIterator]() {
          yield* left
        }
      }
    },
    mkdir: (path: PathLike, options?: RealFs.RmOptions | number): string | undefined => {
      const place = own(path, "mkdir")
      const isRecursive = typeof options === "object" && options?.recursive === true
      if (isRecursive && place.folder !== undefined) {
        return undefined
      }
      const isDeep = isRecursive && folders.problemAbove(place.entry) === "ENOENT"
      const first = isDeep ? calls.mkdir(dirname(place.text), options) : place.text
      refuse(folders.createFolder(place.entry), "mkdir", place)
      return isRecursive ? first : undefined
    },
    mkdtemp: (prefix: PathLike) => {
      const letters = Array.from({ length: 6 }, () => Math.floor(random() * 36).toString(36)).join("")
      calls.mkdir(`${String(prefix)}${letters}`)
      return `${String(prefix)}${letters}`
    },
    rename: changing("rename", folders.rename),
    link: changing("link", folders.link),
    unlink: changing("unlink", folders.unlink),
    rmdir: changing("rmdir", folders.removeFolder),
    rm: (path: PathLike, options?: RealFs.RmOptions) => {
      const place = own(path, "rm")
      if (place.folder !== undefined && options?.recursive !== true) {
        const message = `Path is a directory: rm returned EISDIR (is a directory) ${place.text}`
        throw Object.assign(new Error(message), { name: "SystemError", code: "ERR_FS_EISDIR" })
      }
      if (options?.force === true && (place.file ?? place.folder) === undefined) {
        return
      }
      existing(place, "lstat")
      folders.remove(place.entry)
    },
    copyFile: (from: PathLike, to: PathLike, mode = 0) => copy(from, to, mode, "copyfile"),
    cp: (from: PathLike, to: PathLike, options?: RealFs.RmOptions): void => {
      const [source, target] = [String(from), String(to)]
      if (!(calls.lstat(from) as RealFs.Stats).isDirectory()) {
        calls.mkdir(parse(locate(to).path).dir, { recursive: true })
        return copy(from, to, 0, "cp")
      }
      if (options?.recursive !== true) {
        const message = `Recursive option not enabled, cannot copy a directory: ${source}/`
        throw Object.assign(new Error(message), { code: "ERR_FS_EISDIR" })
      }
      calls.mkdir(to, options)
      for (const name of calls.readdir(from)) {
        calls.cp(join(source, String(name)), join(target, String(name)), options)
      }
    },
    utimes: (path: PathLike, accessed: Time, modified: Time) =>
      setTimes(existing(own(path, "utime"), "utime"), accessed, modified),
    futimes: (fd: number, accessed: Time, modified: Time) => {
      const { file, place } = handleOf(fd, "futime")
      setTimes(file ?? place.folder!, accessed, modified)
    },
    chmod: changeMode,
    chown: changeMode,
    fchmod: (fd: number) => void handleOf(fd, "fchmod")
  }
  return calls
}

type Time = number | string | Date

const nanosOf = (time: Time): bigint =>
  BigInt(Math.round(typeof time === "object" ? time.getTime() : Number(time) * 1000)) * 1_000_000n

/** The path of an entry on the disk, relative to the root and with slashes. */
const entryOf = (path: string): string => relative(parse(path).root, path).replaceAll(sep, "/")

/** An error as Node's own. */
export const problem = (code: string, syscall: string, path?: string, dest?: string): Error => {
  const errno = -constants.errno[code as "ENOENT"]
  const paths = [path, dest].filter((each) => each !== undefined).map((each) => `'${each}'`)
  const where = paths.length === 0 ? "" : ` ${paths.join(" -> ")}`
  return Object.assign(new Error(`${code}: ${getSystemErrorMap().get(errno)![1]}, ${syscall}${where}`), {
    errno,
    code,
    syscall,
    ...(path !== undefined && { path }),
    ...(dest !== undefined && { dest })
  })
}

/** Throws the reason why a call is not possible, if there is one. */
const refuse = (reason: Folders.Problem | undefined, call: string, ...places: ReadonlyArray<Place>) => {
  if (reason !== undefined) {
    throw problem(reason, call, ...(places.map(({ text }) => text) as [string]))
  }
}

/** The bits of a flag such as `a+`, which Node checks: it finds nothing at an empty path. */
const flagsOf = (flags: string | number): number => {
  if (typeof flags === "number") {
    return flags
  }
  if (!/^(rs?\+?|sr\+?|(w|a)x?\+?|x(w|a)\+?|as\+?|sa\+?)$/.test(flags)) {
    checkedByNode(() => RealFs.openSync("", flags))
  }
  const has = (letter: string, bits: number) => (flags.includes(letter) ? bits : 0)
  const access = flags.includes("+") ? O_RDWR : flags.includes("r") ? O_RDONLY : O_WRONLY
  const created = has("w", O_CREAT | O_TRUNC) | has("a", O_CREAT | O_APPEND)
  return access | created | has("x", O_EXCL) | has("s", O_SYNC)
}

const optionsOf = (options: FileOptions | Encoding | undefined): FileOptions => {
  const given = typeof options === "string" ? { encoding: options } : (options ?? {})
  if (given.encoding && given.encoding !== "buffer" && !Buffer.isEncoding(given.encoding)) {
    checkedByNode(() => RealFs.readFileSync("", given as { encoding: BufferEncoding }))
  }
  return given
}

const bytesOf = (data: Content, encoding?: Encoding): Uint8Array => {
  if (typeof data !== "string" && !ArrayBuffer.isView(data)) {
    checkedByNode(() => RealFs.writeFileSync("", data as never))
  }
  return typeof data === "string"
    ? Buffer.from(data, (encoding ?? "utf8") as BufferEncoding)
    : new Uint8Array(data.buffer, data.byteOffset, data.byteLength)
}

/** Throws Node's error for invalid arguments. Ignores other errors, such as a missing file. */
const checkedByNode = (call: () => unknown): void => {
  try {
    call()
  } catch (error) {
    if (error instanceof TypeError) {
      throw error
    }
  }
}

/** The part of a buffer that a call is given, as an object or as arguments. */
const partGiven = (given?: number | Part | null, length?: number | null, position?: number): Part =>
  typeof given === "object" ? { ...given } : { offset: given, length, position }

const partOf = (bytes: Uint8Array, { length, offset }: Part): Uint8Array => {
  const from = offset ?? 0
  return bytes.subarray(from, from + (length ?? bytes.length - from))
}

const encodedAs = (bytes: Buffer, encoding: Encoding | undefined) =>
  encoding && encoding !== "buffer" ? bytes.toString(encoding) : bytes

const Dirent = RealFs.Dirent as unknown as new (name: string, type: number, parent: string) => RealFs.Dirent

/** The prototype of a status with the option `bigint`. */
const bigStats = Object.getPrototypeOf(RealFs.statSync(process.execPath, { bigint: true })) as object

const descriptors = new Map([
  ["/dev/stdout", 1],
  ["/dev/stderr", 2]
])
