import { execFileSync, spawnSync } from "node:child_process"
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, assert, beforeAll, describe, it } from "@effect/vitest"
import { Clock, Effect, Schema } from "effect"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import * as Rpc from "../../../../src/protocol/Rpc.ts"
import { faults } from "../../../world/disk/SimulatedDisk.ts"
import type { ProgramFile } from "../../../world/guests/ProgramFile.ts"
import type { NodeFailed } from "../../../world/hosts/NodeFailed.ts"
import * as Simulation from "../../../run/Simulation.ts"
import * as Toolchains from "../../../testbed/Toolchains.ts"

const Add = Rpc.make("add", { request: { element: Schema.Finite }, reply: {} })
const Read = Rpc.make("read", { reply: { value: Schema.Array(Schema.Finite) } })
const Files = Rpc.make("files", { reply: { names: Schema.Array(Schema.String) } })

const Wait = Rpc.make("wait", {
  request: { way: Schema.String, stopwatch: Schema.String, millis: Schema.Array(Schema.Finite), rounds: Schema.Finite },
  reply: { short: Schema.Finite }
})

const folder = mkdtempSync(join(tmpdir(), "glomers-wasi-"))
afterAll(() => rmSync(folder, { recursive: true }))
const root = join(import.meta.dirname, "../../../..")

/** Builds a program once, when a test first wants it. */
const built = (build: (output: string) => void) => {
  const output = join(folder, `${programs++}.wasm`)
  let isBuilt = false
  return (...args: ReadonlyArray<string>): ProgramFile => {
    if (!isBuilt) {
      build(output)
      isBuilt = true
    }
    return { program: output, args }
  }
}
let programs = 0

const inRust = built((output) =>
  execFileSync(
    Toolchains.rust!.rustc,
    [
      "--edition",
      "2021",
      "-O",
      "--target",
      Toolchains.rust!.target,
      "-o",
      output,
      "workbench/test/fixtures/guests/set.rs"
    ],
    { cwd: root, stdio: "pipe" }
  )
)

const inC = built((output) =>
  execFileSync(
    Toolchains.clang!,
    ["--target=wasm32-wasi", "-O2", "-o", output, "workbench/test/fixtures/guests/set.c"],
    {
      cwd: root,
      stdio: "pipe"
    }
  )
)

const inZig = built((output) => {
  // By default, the compiler writes its caches beside the source.
  const caches = ["--cache-dir", join(folder, "zig"), "--global-cache-dir", join(folder, "zig")]
  execFileSync(
    Toolchains.zig!,
    [
      "build-exe",
      join(root, "workbench/test/fixtures/guests/set.zig"),
      "-target",
      "wasm32-wasi",
      "-O",
      "ReleaseSmall",
      `-femit-bin=${output}`,
      ...caches
    ],
    { stdio: "pipe" }
  )
})

/** Builds one of the fixtures in Go with the library of `glomers init`, for WebAssembly or for this machine. */
const buildGo = (source: string, output: string, target: NodeJS.ProcessEnv = { GOOS: "wasip1", GOARCH: "wasm" }) => {
  const module = mkdtempSync(join(folder, "go-"))
  copyFileSync(join(root, "workbench/cli/commands/init/templates/go/maelstrom.go"), join(module, "maelstrom.go"))
  copyFileSync(join(root, "workbench/test/fixtures/guests", source), join(module, "main.go"))
  writeFileSync(join(module, "go.mod"), "module node\n\ngo 1.21\n")
  execFileSync(Toolchains.go!, ["build", "-o", output, "."], {
    cwd: module,
    env: { ...Toolchains.goEnvironment, ...target },
    stdio: "pipe"
  })
}

const inGo = built((output) => buildGo("set.go", output))
const waitsInGo = built((output) => buildGo("waits.go", output))

/** The elements that a node has after it has added some and its machine has crashed. */
const afterCrash = (nodes: ProgramFile, elements: ReadonlyArray<number>, seed: string) =>
  Simulation.run(nodes, { size: 1, seed }, ({ nodes: [node] }) =>
    Effect.gen(function* () {
      for (const element of elements) {
        yield* node.call(Add, { element })
      }
      yield* node.crash
      yield* node.restart
      return (yield* node.call(Read, {})).value
    })
  )

/** Adds an element while a node's disk fails. Returns the outcome, and the node's elements afterwards. */
const strike = (fault: (typeof faults)[number]) =>
  Simulation.run(inRust(), { size: 1 }, ({ nodes: [node] }) =>
    Effect.gen(function* () {
      node.disk!.setFault(fault)
      const error = yield* Effect.flip(node.call(Add, { element: 1 }))
      node.disk!.setFault(undefined)
      return { error: error._tag, value: (yield* node.call(Read, {})).value }
    })
  )

const seeds = Array.from({ length: 20 }, (_, seed) => String(seed))

describe.each([
  { language: "C", compiler: Toolchains.clang, build: inC },
  { language: "Zig", compiler: Toolchains.zig, build: inZig }
])("a program in $language", ({ build, compiler }) => {
  it.effect.skipIf(compiler === undefined)("keeps synced data after a crash", () =>
    Effect.gen(function* () {
      for (const seed of seeds) {
        assert.deepStrictEqual(yield* afterCrash(build(), [3, 1, 2], seed), [3, 1, 2])
      }
    })
  )
})

describe("a program in Ruby", () => {
  const cwd = mkdtempSync(join(folder, "ruby-"))
  const fixture = join(root, "workbench/test/fixtures/guests/set.rb")

  // The project does not depend on the interpreter, so the test installs it beside the script, as a user does.
  beforeAll(() => {
    execFileSync("npm", ["install", "--prefix", ".", "--prefer-offline", "@ruby/3.4-wasm-wasi@2.10.1"], { cwd })
  })

  it.effect("keeps synced data after a crash", () =>
    Effect.gen(function* () {
      const program = join(cwd, "set.rb")
      copyFileSync(fixture, program)
      assert.deepStrictEqual(yield* afterCrash({ program }, [3, 1, 2], "0"), [3, 1, 2])
    })
  )

  it.effect("is the main script, unlike the files that it requires, and gets its arguments", () =>
    Effect.gen(function* () {
      const program = join(cwd, "main.rb")
      writeFileSync(
        program,
        'require_relative "lib/main"\nwarn [__FILE__ == $0, ARGV].inspect\nrequire_relative "node"'
      )
      mkdirSync(join(cwd, "lib"))
      writeFileSync(join(cwd, "lib/main.rb"), "warn __FILE__ == $0")
      copyFileSync(fixture, join(cwd, "node.rb"))
      const log = yield* Simulation.run(
        { program, args: ["-v", "a b", "--"] },
        { size: 1 },
        ({ nodes }) => nodes[0].log
      )
      assert.deepStrictEqual(log, ["false", '[true, ["-v", "a b", "--"]]'])
    })
  )
})

describe.skipIf(Toolchains.rust === undefined)("a program in Rust", () => {
  it.effect("keeps synced data after a crash", () =>
    Effect.gen(function* () {
      for (const seed of seeds) {
        assert.deepStrictEqual(yield* afterCrash(inRust(), [3, 1, 2], seed), [3, 1, 2])
      }
    })
  )

  it.effect("may lose a suffix of its unsynced data in a crash", () =>
    Effect.gen(function* () {
      const left = yield* Effect.forEach(seeds, (seed) => afterCrash(inRust("unsynced"), [3, 1, 2], seed))
      for (const elements of left) {
        assert.deepStrictEqual(elements, [3, 1, 2].slice(0, elements.length))
      }
      assert.includeMembers(
        left.map(({ length }) => length),
        [0, 3]
      )
    })
  )

  it.effect("exits with its own error if the disk fails, and waits if the disk hangs", () =>
    Effect.gen(function* () {
      const failed = (yield* Effect.flip(strike("failing"))) as NodeFailed
      assert.match(failed.message, /^n0 exited with code 1,/)
      assert.match(failed.log.at(-1)!, /code: 29, .*"I\/O error"/)
      assert.deepStrictEqual(yield* strike("hanging"), { error: "Timeout", value: [1] })
    })
  )
})

describe.skipIf(Toolchains.go === undefined)("a program in Go", () => {
  it.effect("recovers from its log and its checkpoint after a crash", () =>
    Effect.gen(function* () {
      for (const seed of seeds.slice(0, 5)) {
        assert.deepStrictEqual(yield* afterCrash(inGo(), [5, 3, 8, 1, 2, 9, 4], seed), [5, 3, 8, 1, 2, 9, 4])
      }
    })
  )

  const ways = ["Sleep", "After", "AfterFunc", "WithTimeout"]

  it.effect.each(ways)("sees more than the duration pass in %s, even if other timers are due with it", (way) =>
    Simulation.run(waitsInGo(), { size: 1 }, ({ nodes: [node] }) =>
      Effect.gen(function* () {
        for (const stopwatch of ["Now and Since", "Now twice", "Since twice"]) {
          for (const millis of [[10], [10, 10], [10, 20], [10, 20, 30, 50]]) {
            const { short } = yield* node.call(Wait, { way, stopwatch, millis, rounds: 12 })
            assert.strictEqual(short, 0, `${stopwatch}: ${millis}`)
          }
        }
      })
    )
  )

  it.effect.each(ways)("sees no less than the duration pass on its wall clock in %s", (way) =>
    Simulation.run(waitsInGo(), { size: 1 }, ({ nodes: [node] }) =>
      Effect.map(node.call(Wait, { way, stopwatch: "wall clock", millis: [10], rounds: 12 }), ({ short }) =>
        assert.strictEqual(short, 0)
      )
    )
  )

  it.effect.each(ways)("is never woken late from %s, so a reply cannot beat a timeout of its own length", (way) =>
    Simulation.run(waitsInGo(), { size: 1 }, ({ nodes: [node] }) =>
      Effect.gen(function* () {
        const began = yield* Clock.currentTimeNanos
        yield* node.call(Wait, { way, stopwatch: "Now and Since", millis: [200], rounds: 1 })
        const nanos = Number((yield* Clock.currentTimeNanos) - began)
        assert.isAtMost(nanos, 200e6)
        assert.isAbove(nanos, 200e6 - 1000)
      })
    )
  )

  it.effect("lists its folders, and receives disk errors as native errors", () =>
    Simulation.run(inGo(), { size: 1 }, ({ nodes: [node] }) =>
      Effect.gen(function* () {
        for (const element of [1, 2, 3, 4, 5]) {
          yield* node.call(Add, { element })
        }
        assert.deepStrictEqual((yield* node.call(Files, {})).names, ["checkpoint", "log"])
        node.disk!.setFault("failing")
        const error = yield* Effect.flip(node.call(Add, { element: 6 }))
        assert.match(error.message, /write data\/log\/0: I\/O error/)
      })
    )
  )
})

describe.each([
  {
    language: "Go",
    compiler: Toolchains.go,
    build: (output: string, isNative: boolean) => buildGo("files.go", output, isNative ? {} : undefined)
  },
  {
    language: "Rust",
    compiler: Toolchains.rust?.rustc,
    build: (output: string, isNative: boolean) => {
      const target = isNative ? [] : ["--target", Toolchains.rust!.target]
      const args = ["--edition", "2021", ...target, "-o", output, "workbench/test/fixtures/guests/files.rs"]
      execFileSync(Toolchains.rust!.rustc, args, { cwd: root, stdio: "pipe" })
    }
  },
  {
    language: "C",
    compiler: Toolchains.clang,
    build: (output: string, isNative: boolean) => {
      const target = isNative ? [] : ["--target=wasm32-wasi"]
      execFileSync(Toolchains.clang!, [...target, "-o", output, "workbench/test/fixtures/guests/files.c"], {
        cwd: root
      })
    }
  }
])("a program in $language", ({ build, compiler, language }) => {
  it.effect.skipIf(compiler === undefined)("finds files as it does on this machine", () =>
    Effect.gen(function* () {
      const [program, native] = [join(folder, `files-${language}.wasm`), join(folder, `files-${language}`)]
      build(program, false)
      build(native, true)
      const { stderr } = spawnSync(native, { cwd: mkdtempSync(join(folder, "empty-")), encoding: "utf8" })
      assert.isNotEmpty(stderr)

      const { host, run } = Simulation.make(yield* Simulation.load({ program }), {
        seed: "0",
        latency: 0,
        latencyDistribution: "constant"
      })
      const log = Effect.flatMap(host.start(NodeId.make("n0")), (node) => Effect.delay(node.log, "1 minute"))
      assert.deepStrictEqual(yield* run(Effect.scoped(log)), stderr.trimEnd().split("\n"))
    })
  )
})
