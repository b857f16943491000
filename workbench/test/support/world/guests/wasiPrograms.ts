/** Small programs that print the results of WASI's calls, one call per line. */
import type { Calls } from "./wasiCalls.ts"

type Print = (line: string) => void
type Program = (program: ReturnType<typeof make>) => Promise<void>

/** Runs a program, and returns its output. */
export const run =
  (program: Program) =>
  async (calls: Calls): Promise<ReadonlyArray<string>> => {
    const lines: Array<string> = []
    await program(make(calls, (line) => lines.push(line)))
    return lines
  }

const root = 3
const [create, folder, exclusive, truncate] = [1, 2, 4, 8]
const [append, dsync] = [1, 2]
/** The rights with which the C library of WASI opens files, as it does for `O_RDONLY`, `O_WRONLY` and `O_RDWR`. */
const reading = 0x0fff_ffffn & ~((1n << 0n) | (1n << 6n) | (1n << 8n) | (1n << 22n))
const writing = 0x0fff_ffffn & ~((1n << 1n) | (1n << 14n))
const both = 0x0fff_ffffn

const make = ({ call, memory }: Calls, print: Print) => {
  /** The addresses of the calls' results, vectors and data. */
  const [results, vector, data] = [0x100, 0x200, 0x1000]
  const u32 = (at = results) => memory().getUint32(at, true)
  const u64 = (at = results) => memory().getBigUint64(at, true)
  const bytes = (at: number, length: number) => new Uint8Array(memory().buffer, at, length)
  const textAt = (at: number, length: number) => new TextDecoder().decode(bytes(at, length))

  /** Makes a call, and prints its error code and, on success, its result. */
  const tell = async (
    name: Parameters<Calls["call"]>[0],
    args: ReadonlyArray<number | bigint | string>,
    found = () => ""
  ) => {
    const code = await call(name, ...args)
    const shown = args.filter((each) => typeof each === "string").concat(name.startsWith("fd_") ? String(args[0]) : [])
    print(`${name} ${shown.join(" ")}: ${errors.get(code) ?? code}${code === 0 ? ` ${found()}` : ""}`.trimEnd())
    return code
  }
  const vectorOf = (length: number) => {
    memory().setUint32(vector, data, true)
    memory().setUint32(vector + 4, length, true)
    return [vector, 1] as const
  }
  const vectorWith = (text: string) => {
    new TextEncoder().encodeInto(text, bytes(data, 1000))
    return vectorOf(text.length)
  }
  const stat = (at = results) =>
    `type ${memory().getUint8(at + 16)}${memory().getUint8(at + 16) === 4 ? `, ${u64(at + 24)} links, ${u64(at + 32)} bytes` : ""}`

  return {
    call,
    tell,
    print,
    u32,
    u64,
    results,
    data,
    memory,
    textAt,
    vectorOf,
    vectorWith,
    open: async (path: string, flags = 0, rights = both, fdFlags = 0, at = root) => {
      memory().setUint32(results, 99, true)
      await tell("path_open", [at, 1, path, flags, rights, both, fdFlags, results], () => String(u32()))
      return u32()
    },
    close: (fd: number) => tell("fd_close", [fd]),
    write: (fd: number, text: string) => tell("fd_write", [fd, ...vectorWith(text), results], () => String(u32())),
    read: (fd: number, length = 100) => tell("fd_read", [fd, ...vectorOf(length), results], () => textAt(data, u32())),
    pwrite: (fd: number, text: string, at: bigint) =>
      tell("fd_pwrite", [fd, ...vectorWith(text), at, results], () => String(u32())),
    pread: (fd: number, length: number, at: bigint) =>
      tell("fd_pread", [fd, ...vectorOf(length), at, results], () => textAt(data, u32())),
    seek: (fd: number, by: bigint, whence: number) => tell("fd_seek", [fd, by, whence, results], () => String(u64())),
    stat: (path: string) => tell("path_filestat_get", [root, 1, path, results], stat),
    fstat: (fd: number) => tell("fd_filestat_get", [fd, results], stat),
    mkdir: (path: string) => tell("path_create_directory", [root, path]),
    rmdir: (path: string) => tell("path_remove_directory", [root, path]),
    unlink: (path: string) => tell("path_unlink_file", [root, path]),
    rename: (from: string, to: string) => tell("path_rename", [root, from, root, to]),
    link: (from: string, to: string) => tell("path_link", [root, 0, from, root, to]),
    /** The next names in a folder, which are in no order, and the cookie after them. */
    list: async (fd: number, cookie = 0n, size = 4000) => {
      const names: Array<string> = []
      const code = await call("fd_readdir", fd, data, size, cookie, results)
      const end = data + u32()
      for (let at = data; at + 24 <= end;) {
        const length = u32(at + 16)
        if (at + 24 + length > end) {
          break
        }
        names.push(`${textAt(at + 24, length)}${memory().getUint8(at + 20) === 3 ? "/" : ""}`)
        cookie = u64(at)
        at += 24 + length
      }
      return { code, names, cookie }
    }
  }
}

const inTurn = <A>(all: ReadonlyArray<A>, make: (each: A) => Promise<number>): Promise<unknown> =>
  all.reduce((before: Promise<unknown>, each) => before.then(() => make(each)), Promise.resolve())

const errors = new Map([
  [0, "ok"],
  [6, "again"],
  [8, "badf"],
  [20, "exist"],
  [28, "inval"],
  [31, "isdir"],
  [44, "noent"],
  [54, "notdir"],
  [55, "notempty"],
  [58, "notsup"],
  [63, "perm"],
  [70, "spipe"],
  [76, "notcapable"]
])

export const programs: Readonly<Record<string, Program>> = {
  "opens files": async ({ close, fstat, mkdir, open, read, write }) => {
    await open("a")
    const a = await open("a", create)
    await write(a, "hello")
    await open("a", create | exclusive)
    await open("a", exclusive)
    await open("a", folder)
    await mkdir("d")
    await open("d", create)
    await open("d", 0, writing)
    await open("d", truncate)
    const d = await open("d", folder, reading)
    await open("inside", create, both, 0, d)
    await open("d/inside")
    await open("missing/b", create)
    await open("a/b", create)
    await open("a/b")
    await open("a/")
    await open("./d/../a")
    await open(".", create)
    await fstat(await open("a", truncate, writing))
    await close(a)
    await close(a)
    await read(a)
    await write(99, "")
  },
  "reads and writes with its rights": async ({ open, pread, pwrite, read, seek, tell, write }) => {
    const a = await open("a", create)
    await write(a, "hello world")
    await read(a)
    await seek(a, 0n, 0)
    await read(a, 5)
    await seek(a, -3n, 2)
    await read(a)
    await seek(a, -6n, 1)
    await read(a)
    await seek(a, -100n, 1)
    await seek(a, 0n, 7)
    await pread(a, 5, 6n)
    await pread(a, 5, 60n)
    await pwrite(a, "J", 0n)
    await pwrite(a, "!", 12n)
    await pread(a, 99, 0n)
    await tell("fd_tell", [a, 0x100])
    const reader = await open("a", 0, reading)
    await write(reader, "x")
    await pwrite(reader, "x", 0n)
    await tell("fd_filestat_set_size", [reader, 0n])
    await tell("fd_allocate", [reader, 0n, 100n])
    await read(reader)
    const writer = await open("a", 0, writing)
    await read(writer)
    await pread(writer, 1, 0n)
    await write(writer, "Y")
    const end = await open("a", 0, both, append)
    await write(end, "1")
    await seek(end, 0n, 0)
    await write(end, "2")
    await pwrite(end, "3", 0n)
    await tell("fd_tell", [end, 0x100])
    await pread(end, 99, 0n)
    await write(await open("a", 0, both, dsync), "Z")
  },
  "changes sizes": async ({ fstat, open, pread, tell }) => {
    const a = await open("a", create)
    await tell("fd_filestat_set_size", [a, 5n])
    await tell("fd_allocate", [a, 3n, 4n])
    await fstat(a)
    await tell("fd_allocate", [a, 0n, 2n])
    await fstat(a)
    await pread(a, 9, 0n)
    await tell("fd_advise", [a, 0n, 0n, 0])
    await tell("fd_sync", [a])
    await tell("fd_datasync", [a])
    await tell("fd_filestat_set_size", [a, 1n])
    await fstat(a)
    await tell("fd_sync", [root])
  },
  renames: async ({ fstat, link, mkdir, open, read, rename, rmdir, stat, write }) => {
    const a = await open("a", create)
    await write(a, "A")
    await write(await open("b", create), "BB")
    await rename("a", "a")
    await rename("missing", "c")
    await rename("a", "missing/c")
    await rename("a", "b/c")
    await rename("a", "b")
    await stat("a")
    await stat("b")
    await fstat(a)
    await mkdir("p")
    await mkdir("p/q")
    await mkdir("empty")
    await rename("p", "p/q/r")
    await rename("p", "p/r")
    await rename("p", "p")
    await stat("p/q")
    await rename("b", "p")
    await rename("b", "empty")
    await rename("p", "b")
    await rename("empty", "p")
    await rename("p/q", "p")
    await rename("p", "empty")
    await stat("empty/q")
    await stat("p")
    await rename("b", "empty/b")
    await read(await open("empty/b"))
    await link("empty/b", "c")
    await link("empty/b", "c")
    await link("missing", "d")
    await link("empty", "d")
    await stat("c")
    await rename("c", "empty/b")
    await stat("c")
    await rmdir("empty")
  },
  removes: async ({ mkdir, open, rmdir, stat, tell, unlink, write, read, seek }) => {
    await mkdir("d")
    await mkdir("d")
    await mkdir("d/")
    await mkdir("x/y")
    const a = await open("d/a", create)
    await mkdir("d/a")
    await mkdir("d/a/b")
    await rmdir("d")
    await rmdir("d/a")
    await rmdir("x")
    await rmdir("d/a/b")
    await unlink("d")
    await unlink("x")
    await unlink("d/a/b")
    await unlink("d/a/")
    await unlink("d/a")
    await write(a, "still here")
    await seek(a, 0n, 0)
    await read(a)
    await stat("d/a")
    await stat("d/a/")
    await tell("path_readlink", [root, "d", 0x1000, 100, 0x100])
    await tell("path_readlink", [root, "x", 0x1000, 100, 0x100])
    await rmdir("d/")
    await stat("d")
    await stat(".")
  },
  "lists folders": async ({ call, data, list, mkdir, open, print, results, tell }) => {
    await mkdir("d")
    await mkdir("d/sub")
    const d = await open("d", folder, reading)
    const files = Array.from({ length: 30 }, (_, index) => `d/file ${index}`)
    await inTurn(files, (name) => call("path_open", root, 0, name, create, both, both, 0, results))
    const all = await list(d)
    print(all.names.toSorted().join())
    const inParts = async (cookie = 0n): Promise<ReadonlyArray<string>> => {
      const next = await list(d, cookie, 100)
      return next.names.length === 0 ? [] : [...next.names, ...(await inParts(next.cookie))]
    }
    print(String((await inParts()).join() === all.names.join()))
    print(`${(await list(d, all.cookie)).names.length} more`)
    await tell("fd_readdir", [await open("d/file 1"), data, 100, 0n, results])
  },
  "sees and sets times": async ({ call, fstat, mkdir, open, print, results, tell, u64, write }) => {
    const timesOf = async (path: string) => {
      await call("path_filestat_get", root, 0, path, results)
      return [u64(results + 40), u64(results + 48), u64(results + 56)] as const
    }
    await call("clock_time_get", 0, 1n, results)
    // The clock of a file system is a tick behind, and Node sets times in seconds.
    const start = u64() - 1_020_000_000n
    const a = await open("a", create)
    print((await timesOf("a")).map((each) => each >= start).join())
    await tell("fd_filestat_set_times", [a, 5_000_000_000n, 7_000_000_000n, 1 | 4])
    print((await timesOf("a")).slice(0, 2).join())
    await write(a, "x")
    print((await timesOf("a")).map((each) => each >= start).join())
    await tell("path_filestat_set_times", [root, 0, "a", 5_000_000_000n, 7_000_000_000n, 4])
    print((await timesOf("a")).slice(0, 2).join())
    await tell("path_filestat_set_times", [root, 0, "a", 9_000_000_000n, 9_000_000_000n, 1 | 8])
    print((await timesOf("a")).map((each) => each >= start).join())
    await tell("path_filestat_set_times", [root, 0, "missing", 0n, 0n, 1 | 4])
    await tell("fd_filestat_set_times", [a, 0n, 0n, 99])
    await mkdir("d")
    await tell("path_filestat_set_times", [root, 0, "d", 0n, 0n, 1 | 4])
    print((await timesOf("d")).slice(0, 2).join())
    await open("d/b", create)
    print((await timesOf("d")).map((each) => each >= start).join())
    await fstat(a)
  },
  "uses descriptors": async ({ close, fstat, memory, open, read, results, tell, textAt, u32, u64, data, write }) => {
    const rights = (mask: bigint) =>
      `type ${memory().getUint8(results)}, rights ${(u64(results + 8) & mask).toString(2)}`
    const access = (1n << 1n) | (1n << 6n)
    const a = await open("a", create, both, append)
    await write(a, "one")
    await tell("fd_fdstat_get", [a, results], () => rights(access))
    await tell("fd_fdstat_set_flags", [a, 0])
    await tell("fd_fdstat_get", [a, results], () => rights(access))
    await tell("fd_fdstat_get", [await open("a", 0, reading), results], () => rights(access))
    await tell("fd_fdstat_get", [await open("a", 0, writing), results], () => rights(access))
    const b = await open("b", create)
    await tell("fd_renumber", [b, a])
    await fstat(b)
    await fstat(a)
    await tell("fd_renumber", [77, a])
    await tell("fd_renumber", [a, 77])
    await tell("fd_renumber", [a, a])
    await close(a)
    await open("c", create)
    await read(root)
    await tell("fd_prestat_get", [root, results], () => `${memory().getUint8(results)} ${u32(results + 4)}`)
    await tell("fd_prestat_dir_name", [root, data, 1], () => textAt(data, 1))
    await tell("fd_prestat_get", [90, results])
    await tell("fd_fdstat_get", [root, results], () => rights(0n))
  },
  "has clocks, arguments and random numbers": async ({
    call,
    data,
    memory,
    print,
    results,
    tell,
    textAt,
    u32,
    u64
  }) => {
    await tell("args_sizes_get", [results, results + 4], () => `${u32()} ${u32(results + 4)}`)
    await tell("args_get", [results, data], () => `${u32(results + 4) - u32()} ${textAt(data, 17)}`)
    await inTurn([0, 1, 9], (clock) => tell("clock_res_get", [clock, results], () => String(u64())))
    await inTurn([0, 1, 9], (clock) => tell("clock_time_get", [clock, 1n, results]))
    await call("clock_time_get", 1, 1n, results)
    const before = u64()
    const subscription = 0x300
    memory().setBigUint64(subscription, 42n, true)
    memory().setUint32(subscription + 16, 1, true)
    memory().setBigUint64(subscription + 24, 5_000_000n, true)
    await tell("poll_oneoff", [subscription, data, 1, results], () =>
      [u32(), u64(data), memory().getUint16(data + 8, true), memory().getUint8(data + 10)].join()
    )
    await tell("poll_oneoff", [subscription, data, 0, results])
    await call("clock_time_get", 1, 1n, results)
    print(u64() - before >= 5_000_000n ? "woke in time" : "woke early")
    await tell("random_get", [data, 100], () => String(new Set(new Uint8Array(memory().buffer, data, 100)).size > 50))
    await tell("sched_yield", [])
  }
}
