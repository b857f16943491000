import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Deferred, Duration, Effect, Exit, Fiber, FileSystem, Logger, Option, Schedule, Scope } from "effect"
import { Echo } from "../../../../../src/protocol/WorkloadCalls.ts"
import * as Network from "../../../../world/network/Network.ts"
import * as Process from "../../../../world/hosts/process/Process.ts"
import { awaitGone, Count, fixture, logged, make, n0, n1 } from "../../../support/world/hosts/processCluster.ts"

describe("Process", () => {
  it.live("runs nodes that clients can call", () =>
    Effect.gen(function* () {
      const { host, connect, init } = yield* make("echo.mjs")
      const nodes = yield* Effect.forEach([n0, n1], host.start, { concurrency: 2 })
      yield* Effect.forEach([n0, n1], init)
      const client = connect(n1)
      assert.deepStrictEqual(yield* client.call(Echo.echo, { echo: "hé 👋" }), { echo: "hé 👋" })
      const { line } = yield* client.call(Count, {})
      assert.match(line, /^{"id":\d+,"src":"c2","dest":"n1","body":{"type":"count","msg_id":2}}$/)
      assert.deepStrictEqual(yield* nodes[1]!.log, ["echo node starts", "echo node is n1"])
    })
  )

  it.live("gives nodes streams that they can open by name", () =>
    Effect.gen(function* () {
      const reply = `{"src":"n0","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}`
      const script = `read line < /dev/stdin && echo opened > /dev/stderr && echo '${reply}' > /dev/stdout && cat`
      const { host, init } = yield* make("echo.mjs", "", { bin: "sh", args: ["-c", script] })
      const node = yield* host.start(n0)
      yield* Effect.raceFirst(init(n0), node.failure)
      yield* logged(node, /(opened)/)
    })
  )

  it.live("exchanges no more messages with a node that waits for its turn to end", () =>
    Effect.gen(function* () {
      const message = `{"src":"n0","dest":"n0","body":{"type":"late"}}`
      const script = `
        process.on("SIGCONT", () => (console.log('${message}'), console.error("sent")))
        process.stdin.on("data", () => console.error("got"))
        console.error("ready")`
      const { host, init, network } = yield* make("echo.mjs", "", { args: ["-e", script] })
      const scope = yield* Scope.make()
      const node = yield* Scope.provide(host.start(n0), scope)
      yield* logged(node, /(ready)/)
      // This finalizer runs before the node's own, as that of another node does.
      const exchange = [node.resume, logged(node, /(sent)/), Effect.ignore(Effect.timeout(init(n0), "200 millis"))]
      yield* Scope.addFinalizer(scope, Effect.all(exchange))
      yield* Scope.close(scope, Exit.void)
      assert.notInclude(yield* node.log, "got")
      assert.notInclude(JSON.stringify(network.journal), '"late"')
    })
  )

  it.live("suspends a node while it is paused", () =>
    Effect.gen(function* () {
      const { host, connect, init } = yield* make("echo.mjs")
      const node = yield* host.start(n0)
      yield* init(n0)
      yield* node.pause
      const call = yield* Effect.forkChild(connect(n0).call(Echo.echo, { echo: 1 }), { startImmediately: true })
      yield* Effect.sleep("200 millis")
      assert.isUndefined(call.pollUnsafe())
      yield* node.resume
      assert.deepStrictEqual(yield* Fiber.join(call), { echo: 1 })
    })
  )

  it.live("restarts a crashed node with empty memory, even if it was paused", () =>
    Effect.gen(function* () {
      const { host, connect, init } = yield* make("echo.mjs")
      const node = yield* host.start(n0)
      yield* init(n0)
      yield* connect(n0).call(Count, {})
      const { asked, pid } = yield* connect(n0).call(Count, {})
      assert.strictEqual(asked, 3)

      yield* node.pause
      yield* node.crash
      yield* awaitGone(pid)
      const error = yield* Effect.flip(connect(n0, Duration.millis(100)).call(Count, {}))
      assert.strictEqual(error._tag, "Timeout")

      yield* node.restart
      yield* init(n0)
      const restarted = yield* connect(n0).call(Count, {})
      assert.strictEqual(restarted.asked, 2)
      assert.notStrictEqual(restarted.pid, pid)
      assert.isTrue(Option.isNone(yield* Effect.timeoutOption(node.failure, 100)), "it did not fail")
    })
  )

  const misdeeds: ReadonlyArray<readonly [how: string, text: RegExp]> = [
    ["print-text", /^n0 printed a line on stdout that is not JSON \(.*\): Listening on port 8080$/],
    [
      "print-after-empty-line",
      /^n0 printed an empty line on stdout, .*; the next line is: 12:00:00.123 .info. Starting$/
    ],
    ["print-no-message", /^n0 printed JSON on stdout that is not a message: dest is missing: {"src":"n0",/],
    ["print-extra-key", /^n0 printed JSON on stdout that is not a message: time: Expected no excess property: /],
    ["send-to-nobody", /^n0 sent a message to n9, which does not exist: {"src":"n0","dest":"n9",/],
    ["send-as-another", /^n0 sent a message in another's name: expected "src":"n0", got "src":"c0": /],
    ["exit", /^n0 exited with code 3, expected it to run until the test is over$/],
    ["exit-at-once-well", /^n0 exited with code 0, expected it to run until the test is over$/],
    ["throw", /^n0 exited with code 1, expected /],
    ["kill-itself", /^n0 was ended by SIGSEGV, expected /]
  ]
  for (const [how, text] of misdeeds) {
    it.live(`reports a node that is told to ${how}, with the last lines of its log`, () =>
      Effect.gen(function* () {
        const { host, init } = yield* make("misbehaves", how)
        const node = yield* host.start(n0)
        yield* Effect.forkChild(Effect.exit(init(n0)))
        const failure = yield* Effect.flip(node.failure)
        assert.match(failure.message, text)
        assert.notInclude(failure.message, "\n")
        assert.match(failure.log[0] ?? "", new RegExp(`^process \\d+ is about to ${how}$`))
        if (how === "throw") {
          assert.match(failure.log.join("\n"), /Error: out of ideas/)
        }
      })
    )
  }

  it.live("reports a node that closes its stdin", () =>
    Effect.gen(function* () {
      const { host, init } = yield* make("misbehaves", "close-stdin")
      const node = yield* host.start(n0)
      yield* logged(node, /(closed)/)
      yield* Effect.forkChild(Effect.exit(init(n0)))
      const failure = yield* Effect.flip(node.failure)
      assert.match(failure.message, /^n0 closed its stdin, expected it to read messages there/)
    })
  )

  it.live("keeps the log of a node that never answers", () =>
    Effect.gen(function* () {
      const { host, connect } = yield* make("misbehaves", "never-answer")
      const node = yield* host.start(n0)
      const error = yield* Effect.flip(connect(n0, Duration.millis(300)).call(Echo.echo, { echo: 1 }))
      assert.strictEqual(error._tag, "Timeout")
      // A busy machine takes longer to start a process than the client waits.
      yield* logged(node, /(never-answer)/)
      assert.match((yield* node.log).join("\n"), /^process \d+ is about to never-answer$/)
    })
  )

  it.live("has a last line without a newline in its log, and only once after the node has ended", () =>
    Effect.gen(function* () {
      const script = `printf 'read\\nlocking' >&2; read line; printf ... >&2`
      const { host, init } = yield* make("echo.mjs", "", { bin: "sh", args: ["-c", script] })
      const node = yield* host.start(n0)
      yield* logged(node, /(locking)/)
      assert.deepStrictEqual(yield* node.log, ["read", "locking"])
      yield* Effect.forkChild(Effect.exit(init(n0)))
      assert.deepStrictEqual((yield* Effect.flip(node.failure)).log, ["read", "locking..."])
    })
  )

  it.live("reports a node that prints nothing or an unterminated line, until it prints a full line", () =>
    Effect.gen(function* () {
      const complaint = Effect.fnUntraced(function* (script: string, how: string, until: (text?: string) => boolean) {
        const { host, init } = yield* make(script, how)
        const node = yield* host.start(n0)
        yield* logged(node, /(.)/)
        yield* Effect.forkScoped(Effect.ignore(init(n0)))
        return yield* node.complaint!.pipe(Effect.repeat({ until, schedule: Schedule.spaced("20 millis") }))
      })
      assert.match(
        (yield* complaint("misbehaves", "never-answer", () => true))!,
        /^has printed nothing on stdout: .* flushed/
      )
      assert.strictEqual(
        yield* complaint(
          "misbehaves",
          "print-without-newline",
          (text) => text?.startsWith("has printed nothing") === false
        ),
        "has printed 66 characters on stdout without a newline, which must end each message: " +
          '{"src":"n0","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}'
      )
      assert.isUndefined(yield* complaint("echo.mjs", "", (text) => text === undefined))
    })
  )

  it.live("reports an executable that cannot be started", () =>
    Effect.gen(function* () {
      const fs = yield* FileSystem.FileSystem
      const directory = yield* fs.makeTempDirectoryScoped()
      const script = `${directory}/script`
      yield* fs.writeFileString(script, "#!/no/such/interpreter\n", { mode: 0o755 })
      const found = {
        "./no-such-node": "nothing",
        "no-such-command": "nothing",
        [fixture("echo.mjs")]:
          `a file that is not executable; run chmod +x ${fixture("echo.mjs")}, or add --simulated; ` +
          "its first line has to be #!/usr/bin/env node, or a shell runs it",
        [directory]: "a directory",
        [script]: "a script whose interpreter does not exist"
      }
      // Node throws these errors, whereas it reports others in an event.
      yield* fs.symlink(`${directory}/loop`, `${directory}/loop`)
      const errors = {
        [`${script}/node`]: "not a directory (ENOTDIR)",
        [`${directory}/loop`]: "too many symbolic links encountered (ELOOP)",
        [`./${"long".repeat(100)}`]: "name too long (ENAMETOOLONG)"
      }
      for (const [bin, what] of [...Object.entries(found), ...Object.entries(errors)]) {
        const { host } = yield* make("echo.mjs", "", { bin, args: [] })
        const failure = yield* Effect.flip(host.start(n0))
        assert.strictEqual(failure.message, `n0 could not be started: expected an executable at ${bin}, found ${what}`)
      }
    }).pipe(Effect.provide(NodeServices.layer))
  )

  it.live("starts a command that is found on the PATH", () =>
    Effect.gen(function* () {
      const { host, init } = yield* make("echo.mjs", "", {
        bin: "env",
        args: [process.execPath, fixture("echo.mjs")]
      })
      yield* host.start(n0)
      yield* init(n0)
    })
  )

  it.live("leaves no process behind when its scope closes, even one that ignores SIGTERM", () =>
    Effect.gen(function* () {
      const { host, init } = yield* make("misbehaves", "ignore-sigterm")
      const scope = yield* Scope.make()
      const node = yield* Scope.provide(host.start(n0), scope)
      yield* Effect.forkChild(Effect.exit(init(n0)))
      yield* logged(node, /(ready)/)
      const pid = Number(yield* logged(node, /^process (\d+)/))
      yield* Scope.close(scope, Exit.void)
      yield* awaitGone(pid)
      assert.include(yield* node.log, "SIGTERM ignored")
      assert.isTrue(Option.isNone(yield* Effect.timeoutOption(node.failure, 100)), "it did not fail")
    })
  )

  it.live("leaves no child process of a node behind", () =>
    Effect.gen(function* () {
      const { host, init } = yield* make("misbehaves", "have-children")
      const scope = yield* Scope.make()
      const node = yield* Scope.provide(host.start(n0), scope)
      yield* Effect.forkChild(Effect.exit(init(n0)))
      const child = Number(yield* logged(node, /^child (\d+)/m))
      yield* Scope.close(scope, Exit.void)
      yield* awaitGone(child)
    })
  )

  it.live("leaves no process behind when its fiber is interrupted", () =>
    Effect.gen(function* () {
      const { host, connect, init } = yield* make("echo.mjs")
      const pids = yield* Deferred.make<ReadonlyArray<number>>()
      const running = yield* Effect.gen(function* () {
        yield* Effect.forEach([n0, n1], host.start)
        yield* Effect.forEach([n0, n1], init)
        yield* Deferred.completeWith(
          pids,
          Effect.forEach([n0, n1], (id) => Effect.map(Effect.orDie(connect(id).call(Count, {})), ({ pid }) => pid))
        )
        return yield* Effect.never
      }).pipe(Effect.scoped, Effect.forkChild)
      const started = yield* Deferred.await(pids)
      yield* Fiber.interrupt(running)
      yield* Effect.forEach(started, awaitGone)
    })
  )

  it.live("reports a message that the network cannot deliver", () =>
    Effect.gen(function* () {
      const network: Network.Network = {
        attach: () => undefined,
        send: () => {
          throw new RangeError("too much")
        },
        drop: () => undefined,
        heal: () => undefined,
        faults: Network.reliable,
        latencyMillis: 0,
        journal: []
      }
      const { host } = yield* make("misbehaves", "print-at-once", { network })
      const node = yield* host.start(n0)
      const failure = yield* Effect.flip(node.failure)
      assert.strictEqual(failure.message, "n0 printed text that cannot be read: RangeError: too much")
    })
  )

  it.live("reports once that the stderr of nodes can no longer be stored", () =>
    Effect.gen(function* () {
      const fs = yield* FileSystem.FileSystem
      const logDirectory = yield* fs.makeTempDirectoryScoped()
      const warnings: Array<unknown> = []
      yield* Effect.gen(function* () {
        for (const id of [n0, n1]) {
          yield* fs.symlink("/dev/full", `${logDirectory}/${id}.log`)
        }
        const { host, init } = yield* make("echo.mjs", "", { logDirectory })
        const nodes = yield* Effect.forEach([n0, n1], host.start)
        yield* Effect.forEach([n0, n1], init)
        yield* Effect.forEach(nodes, (node) => logged(node, /(node is)/))
      }).pipe(Effect.provide(Logger.layer([Logger.make(({ message }) => void warnings.push(message))])))
      assert.lengthOf(warnings, 1)
      assert.match(String(warnings[0]), /^the logs of nodes can no longer be stored: .*ENOSPC/)
    }).pipe(Effect.provide(NodeServices.layer))
  )

  it.live("keeps the stderr of a process that dies at its start, although the disk is slow", () =>
    Effect.gen(function* () {
      const fs = yield* FileSystem.FileSystem
      const slow = { ...fs, open: () => Effect.succeed({ writeAll: () => Effect.sleep("500 millis") }) }
      const { network } = yield* make("echo.mjs")
      const logDirectory = yield* fs.makeTempDirectoryScoped()
      const options = { bin: "sh", args: ["-c", "echo no settings >&2; exit 1"], network, logDirectory }
      const host = yield* Effect.provideService(Process.make(options), FileSystem.FileSystem, slow)
      const { log, text } = yield* Effect.flip((yield* host.start(n0)).failure)
      assert.match(text, /^exited with code 1/)
      assert.deepStrictEqual(log, ["no settings"])
    }).pipe(Effect.provide(NodeServices.layer))
  )

  it.live("writes each node's stderr to its own file, across restarts", () =>
    Effect.gen(function* () {
      const fs = yield* FileSystem.FileSystem
      const logDirectory = `${yield* fs.makeTempDirectoryScoped()}/node/logs`
      const { host, init } = yield* make("echo.mjs", "", { logDirectory })
      const node = yield* host.start(n0)
      yield* init(n0)
      yield* node.crash
      yield* node.restart
      yield* init(n0)
      yield* node.crash
      const lines = ["echo node starts", "echo node is n0", "echo node starts", "echo node is n0"]
      assert.deepStrictEqual(yield* node.log, lines)
      assert.strictEqual(yield* fs.readFileString(`${logDirectory}/n0.log`), lines.map((line) => `${line}\n`).join(""))
    }).pipe(Effect.provide(NodeServices.layer))
  )

  it.live("logs the stderr of nodes on request", () =>
    Effect.gen(function* () {
      const shown: Array<unknown> = []
      const logger = Logger.make(({ message }) => void shown.push(message))
      yield* Effect.gen(function* () {
        const { host, init } = yield* make("echo.mjs", "", { logStderr: true })
        const node = yield* host.start(n0)
        yield* init(n0)
        yield* node.crash
      }).pipe(Effect.provide(Logger.layer([logger])))
      assert.deepStrictEqual(shown.flat(), ["n0: echo node starts", "n0: echo node is n0"])
    })
  )
})
