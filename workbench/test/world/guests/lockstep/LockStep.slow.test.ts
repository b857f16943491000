import { execFileSync } from "node:child_process"
import { globSync, mkdirSync } from "node:fs"
import { join } from "node:path"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import {
  fixture,
  has,
  hasLockStep,
  makeFolder,
  processesWith,
  python,
  repeats,
  test,
  until
} from "../../../support/world/guests/lockstep/probes.ts"

const { folder, write } = makeFolder()

/** Debian's packages of crates, which need no network. */
const registry = "/usr/share/cargo/registry"

describe.skipIf(!hasLockStep)("a program in lock step repeats", () => {
  it.effect.each(["asyncio", "addresses", "clock", "signal"])("in Python, with %s", (feature) =>
    repeats(python(feature))
  )

  it.effect("if it is a command on the PATH", () =>
    repeats({ program: "python3", args: [fixture("probe.py"), "plain"] })
  )

  // Through a script, since Ruby runs in WebAssembly where that interpreter is installed.
  it.effect.skipIf(!has("ruby"))("in Ruby, with threads and timeouts", () =>
    repeats({ program: write("node", `#!/bin/sh\nexec ${fixture("probe.rb")}\n`) })
  )

  it.effect.skipIf(!has("c++"))("in C++, with threads and conditions", () => {
    const program = join(folder, "cpp")
    execFileSync("c++", ["-pthread", "-o", program, fixture("probe.cpp")])
    return repeats({ program })
  })

  it.effect.skipIf(!has("cargo") || globSync(`${registry}/tokio-1.*`).length === 0)(
    "in Rust, on both runtimes of Tokio",
    () =>
      Effect.gen(function* () {
        mkdirSync(join(folder, ".cargo"))
        write(
          ".cargo/config.toml",
          `source.crates-io.replace-with = "debian"\nsource.debian.directory = "${registry}"\n`
        )
        write(
          "Cargo.toml",
          `package = { name = "probe", version = "0.1.0", edition = "2021" }
        bin = [{ name = "probe", path = "${fixture("tokio.rs")}" }]
        dependencies.tokio = { version = "1", features = ["rt-multi-thread", "io-std", "io-util", "net", "time"] }
        profile.dev.debug = false`
        )
        execFileSync("cargo", ["build", "--offline", "--target-dir", "target"], { cwd: folder, stdio: "pipe" })
        for (const runtime of ["multi", "current"]) {
          yield* repeats({ program: join(folder, "target/debug/probe"), args: [runtime] })
        }
      })
  )

  it.effect("with partitions, pauses, crashes and wrong clocks", () =>
    Effect.gen(function* () {
      const nemesis = ["partition", "pause", "crash", "clock"] as const
      const ids = yield* repeats(python("plain"), { nemesis, nemesisInterval: "1 second", timeLimit: "20 seconds" })
      const traces = ids.map((id) => JSON.parse(id))
      assert.isAbove(traces.filter(([, count]) => count === 0).length, 2, "a crash resets the count")
      const times = traces.map(([, , time]) => time)
      assert.notDeepEqual(
        times,
        times.toSorted((a, b) => a - b),
        "the clocks differ"
      )
    })
  )
})

describe.skipIf(!hasLockStep)("a node in lock step", () => {
  it.effect.each([
    { feature: "segv", problem: /^n\d was ended by SIGSEGV/ },
    { feature: "spin", problem: /^n\d has computed for 5 s without waiting, .* wait or sleep in it/ },
    {
      feature: "block",
      problem: /^n\d is blocked in a call that is not simulated \(the system call recvfrom\), .* without --simulated$/
    },
    { feature: "hoard", problem: /^n\d uses \d+ MiB of memory, expected all nodes together to use at most 2048$/ },
    { feature: "flood", problem: /^n\d printed more than \d+ characters on stdout without a newline/ }
  ])("ends the test with the reason, and is killed: $feature", ({ feature, problem }) =>
    Effect.gen(function* () {
      const mark = join(folder, feature)
      assert.match((yield* Effect.flip(test(python(feature, mark)))).message, problem)
      yield* until(() => processesWith(mark).length === 0)
    })
  )

  it.effect.each([
    { what: "a pipeline", line: (node: string) => `${node} | cat` },
    { what: "a daemon", line: (node: string) => `(env -i setsid sh -c 'sleep 1000; :' $1 &)\nexec ${node}` }
  ])("is refused if its script starts $what, which is killed", ({ line, what }) =>
    Effect.gen(function* () {
      const program = write(what.replace(" ", "-"), `#!/bin/sh\n${line(`${fixture("probe.py")} plain $1`)}\n`)
      assert.match((yield* Effect.flip(test({ program, args: [program] }))).message, /^n\d started a child process/)
      yield* until(() => processesWith(program).length === 0)
    })
  )

  it.effect("may log more than a pipe holds, through /dev/stderr", () =>
    Effect.gen(function* () {
      const { record } = yield* test(python("log"), { timeLimit: "1 second" })
      assert.deepStrictEqual(record.logs["n0"]!.slice(0, 2), ["x".repeat(4000), "logged"])
    })
  )
})
