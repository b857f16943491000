/**
 * Makes WASI's calls one by one, and records each result: on `node:wasi` with a real folder, and in a simulated node.
 * Both run the same module, which only forwards its calls.
 */
import { Effect } from "effect"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { WASI } from "node:wasi"
import { NodeId } from "../../../../../src/protocol/NodeId.ts"
import type { Program } from "../../../../world/guests/Guest.ts"
import * as Wasi from "../../../../world/guests/Wasi.ts"
import * as Simulation from "../../../../run/Simulation.ts"

/** The parameters of each call: `i` for 32 bits, and `I` for 64. */
const signatures = {
  args_get: "ii",
  args_sizes_get: "ii",
  clock_res_get: "ii",
  clock_time_get: "iIi",
  environ_get: "ii",
  environ_sizes_get: "ii",
  fd_advise: "iIIi",
  fd_allocate: "iII",
  fd_close: "i",
  fd_datasync: "i",
  fd_fdstat_get: "ii",
  fd_fdstat_set_flags: "ii",
  fd_filestat_get: "ii",
  fd_filestat_set_size: "iI",
  fd_filestat_set_times: "iIIi",
  fd_pread: "iiiIi",
  fd_prestat_dir_name: "iii",
  fd_prestat_get: "ii",
  fd_pwrite: "iiiIi",
  fd_read: "iiii",
  fd_readdir: "iiiIi",
  fd_renumber: "ii",
  fd_seek: "iIii",
  fd_sync: "i",
  fd_tell: "ii",
  fd_write: "iiii",
  path_create_directory: "iii",
  path_filestat_get: "iiiii",
  path_filestat_set_times: "iiiiIIi",
  path_link: "iiiiiii",
  path_open: "iiiiiIIii",
  path_readlink: "iiiiii",
  path_remove_directory: "iii",
  path_rename: "iiiiii",
  path_unlink_file: "iii",
  poll_oneoff: "iiii",
  random_get: "ii",
  sched_yield: ""
} as const

type Name = keyof typeof signatures

/** A program's access to its calls and its memory. The text of an argument becomes its address and its length. */
export interface Calls {
  readonly call: (name: Name, ...args: ReadonlyArray<number | bigint | string>) => Promise<number>
  readonly memory: () => DataView
}

/** Runs a program on `node:wasi`. */
export const onNode = async <A>(program: (calls: Calls) => Promise<A>): Promise<A> => {
  const folder = mkdtempSync(join(tmpdir(), "glomers-wasi-"))
  try {
    const wasi = new WASI({ version: "preview1", args: ["node", "an argument"], preopens: { "/": folder } })
    const instance = new WebAssembly.Instance(relay, wasi.getImportObject() as WebAssembly.Imports)
    wasi.initialize(instance)
    return await program(
      callsOf(instance.exports, async (run, ...args) => (run as (...args: unknown[]) => number)(...args))
    )
  } finally {
    rmSync(folder, { recursive: true })
  }
}

/** Runs a program as a simulated node. */
export const simulated = <A>(program: (calls: Calls) => Promise<A>): Effect.Effect<A, unknown> =>
  Effect.gen(function* () {
    const result = Promise.withResolvers<A>()
    const main: Wasi.Main = async (exports) => {
      await program(callsOf(exports, Wasi.call as Run)).then(result.resolve, result.reject)
    }
    const setting = { seed: "0", latency: 0, latencyDistribution: "constant" } as const
    const { host, run } = Simulation.make(Wasi.program(relay, ["an argument"], main), setting)
    yield* run(Effect.scoped(Effect.andThen(host.start(NodeId.make("n0")), Effect.sleep("1 minute"))))
    return yield* Effect.promise(() => result.promise)
  })

/** A program that prints a text on its stdout, and then waits forever. */
export const printing = (text: string): Program =>
  Wasi.program(relay, [], async (exports) => {
    const { call, memory } = callsOf(exports, Wasi.call as Run)
    const { written } = new TextEncoder().encodeInto(text, new Uint8Array(memory().buffer, textsAt))
    memory().setUint32(0, textsAt, true)
    memory().setUint32(4, written, true)
    await call("fd_write", 1, 0, 1, 8)
    await call("fd_read", 0, 0, 1, 8)
  })

type Run = (run: unknown, ...args: ReadonlyArray<number | bigint>) => Promise<number>

const callsOf = (exports: Readonly<Record<string, unknown>>, run: Run): Calls => {
  const { buffer } = exports["memory"] as WebAssembly.Memory
  return {
    memory: () => new DataView(buffer),
    call: (name, ...args) => {
      let at = textsAt
      return run(
        exports[name],
        ...args.flatMap((each) => {
          if (typeof each !== "string") {
            return [each]
          }
          const { written } = new TextEncoder().encodeInto(each, new Uint8Array(buffer, at))
          at += written
          return [at - written, written]
        })
      )
    }
  }
}

const textsAt = 0x8000

const section = (id: number, entries: ReadonlyArray<ReadonlyArray<number>>): ReadonlyArray<number> => {
  const bytes = [...unsigned(entries.length), ...entries.flat()]
  return [id, ...unsigned(bytes.length), ...bytes]
}
const unsigned = (value: number): ReadonlyArray<number> =>
  value < 128 ? [value] : [(value % 128) + 128, ...unsigned(Math.floor(value / 128))]
const text = (value: string): ReadonlyArray<number> => [value.length, ...new TextEncoder().encode(value)]

/** A function that passes its parameters on to another. */
const body = (index: number, parameters: number) => {
  const code = [0, ...Array.from({ length: parameters }, (_, each) => [0x20, each]).flat(), 0x10, index, 0x0b]
  return [code.length, ...code]
}

/** A module whose exports are functions that make the calls of the same name. */
const relay = ((): WebAssembly.Module => {
  const calls = Object.entries(signatures)
  const types = calls.map(([, types]) => [
    0x60,
    types.length,
    ...[...types].map((type) => (type === "i" ? 0x7f : 0x7e)),
    1,
    0x7f
  ])
  const bytes = [
    [0x00, 0x61, 0x73, 0x6d, 1, 0, 0, 0],
    section(1, types),
    section(
      2,
      calls.map(([name], index) => [...text("wasi_snapshot_preview1"), ...text(name), 0, index])
    ),
    section(
      3,
      calls.map((_, index) => [index])
    ),
    section(5, [[0, 1]]),
    section(7, [[...text("memory"), 2, 0], ...calls.map(([name], index) => [...text(name), 0, calls.length + index])]),
    section(
      10,
      calls.map(([, { length }], index) => body(index, length))
    )
  ]
  return new WebAssembly.Module(new Uint8Array(bytes.flat()))
})()
