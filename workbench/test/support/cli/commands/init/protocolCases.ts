/** Inputs that Maelstrom's protocol allows, and what a node with the handlers of `handlers.ts` must do with them. */
import { assert } from "@effect/vitest"
import { Cause, Deferred, Effect, Queue } from "effect"
import { spawn } from "node:child_process"
import { NodeId } from "../../../../../../src/protocol/NodeId.ts"
import * as World from "../../../../../run/World.ts"
import { type Guest, type Program, splitLines } from "../../../../../world/guests/Guest.ts"
import * as ProgramFile from "../../../../../world/guests/ProgramFile.ts"

/** Runs all cases on a host, and returns those that fail, each with its reason. */
export const failedCases = Effect.fnUntraced(function* (language: string, host: Host) {
  const failed: Array<string> = []
  const attempt = (name: string, test: (node: Peer) => Effect.Effect<unknown, unknown>, node: Peer) =>
    Effect.suspend(() => test(node)).pipe(
      Effect.timeout("30 seconds"),
      Effect.catchCause((cause) => Effect.sync(() => failed.push(`${name}: ${String(Cause.squash(cause))}`)))
    )
  const chosen = (cases: ReadonlyArray<Case>) =>
    cases.filter(([, , only]) => only?.({ language, isProcess: host.isProcess }) ?? true)

  yield* host.run("n1", (node) =>
    Effect.andThen(
      start(node),
      // A failed case may leave the node in any state, so the later cases are not tried.
      Effect.forEach(chosen(ofRunningNode), ([name, test]) =>
        failed.length > 0 ? Effect.void : attempt(name, test, node)
      )
    )
  )
  for (const [id, cases] of Object.entries(ofNewNode)) {
    for (const [name, test] of chosen(cases)) {
      yield* host.run(id, (node) => attempt(name, test, node))
    }
  }
  return failed
})

type Case = readonly [
  name: string,
  test: (node: Peer) => Effect.Effect<unknown, unknown>,
  only?: (subject: { language: string; isProcess: boolean }) => boolean
]

const steps =
  (test: (node: Peer) => Generator<Effect.Effect<unknown, unknown>, void, any>): Case[1] =>
  (node) =>
    Effect.gen(() => test(node))

const start = (node: Peer) => Effect.suspend(() => node.ok(node.request(node.init)))

const returns = (json: string) =>
  steps(function* (node) {
    assert.deepStrictEqual((yield* node.ok(node.echo(json))).body.echo, JSON.parse(json))
  })

const ignores = (body: string) => (node: Peer) =>
  Effect.andThen(
    Effect.sync(() => node.write(node.line(body, "n2"))),
    node.isSilent
  )

const relays = (answer: object, expected: object) =>
  steps(function* (node) {
    const id = node.request('"type":"relay"')
    node.answer(yield* node.asked, answer)
    assert.deepInclude((yield* node.reply(id)).body, expected)
  })

const forProcesses: Case[2] = ({ isProcess }) => isProcess

/** One node gets all of these cases after its `init`. */
const ofRunningNode: ReadonlyArray<Case> = [
  ["U+2028 and U+2029", returns('"a\u2028b\u2029c"')],
  ["U+0085, U+FEFF and DEL", returns('"a\u0085b\ufeff\u007f"')],
  ["all escapes", returns(String.raw`"\"\\\/\b\f\n\r\t\u0000\u001f\u00E9"`)],
  ["characters beyond 16 bits, raw and escaped", returns('{"😀":"é😀\\ud83d\\ude00"}')],
  ["a line of 1 MB", returns(`"${"abc€".repeat(175_000)}"`)],
  ["the greatest exact integer", returns("9007199254740991")],
  ["floats", returns("[0.1,-2.5,1.0E-7,1e300,5e-324]")],
  ["null", returns("null")],
  ["empty values and spaces", returns('[ null , {} , [ ] , "" , false , { "__proto__" : null } ]')],
  ["unknown fields", (node) => node.ok(node.echo('1,"more":{"a":[1]}'))],
  [
    "a character that is split between two writes",
    steps(function* (node) {
      const bytes = Buffer.from(node.line('{"type":"echo","msg_id":9000,"echo":"😀"}'))
      node.write(bytes.subarray(0, -6))
      yield* Effect.sleep("50 millis")
      node.write(bytes.subarray(-6))
      assert.strictEqual((yield* node.ok(9000)).body.echo, "😀")
    }),
    forProcesses
  ],
  [
    "msg_id 0, in a line that ends with CRLF",
    steps(function* (node) {
      node.write(node.line('{"type":"echo","msg_id":0,"echo":1}').replace("\n", "\r\n"))
      yield* node.ok(0)
      yield* node.isSilent
    })
  ],
  [
    "an unknown type",
    steps(function* (node) {
      assert.strictEqual((yield* node.reply(node.request('"type":"constructor"'))).body.code, 10)
    })
  ],
  ["an unknown type without msg_id", ignores('{"type":"news"}')],
  ["a peer's body without a type", ignores('{"values":[1]}')],
  ["a call", relays({ msg_id: 5 }, { value: 7 })],
  ["an error reply", relays({ type: "error", code: 1001, text: "no" }, { code: 1001 })],
  ["an error reply without a text", relays({ type: "error", code: 20 }, { code: 20 })],
  [
    "a repeated reply",
    steps(function* (node) {
      const id = node.request('"type":"relay"')
      const ask = yield* node.asked
      node.answer(ask)
      node.answer(ask)
      yield* node.ok(id)
      yield* node.isSilent
    })
  ],
  [
    "a late reply and a late error",
    steps(function* (node) {
      const id = node.request('"type":"relay"')
      const ask = yield* node.asked
      assert.strictEqual((yield* node.reply(id)).body.code, 0)
      node.answer(ask, { msg_id: 6 })
      node.answer(ask, { type: "error", code: 11 })
      yield* node.isSilent
    })
  ],
  [
    "a forwarded request and reply, in which no key may be repeated",
    steps(function* (node) {
      const id = node.request('"type":"forward"')
      const ask = yield* node.asked
      node.answer(ask)
      for (const { raw } of [ask, yield* node.ok(id)]) {
        assert.notMatch(raw, /("\w+":).*\1/)
      }
    })
  ],
  [
    "200 concurrent replies of 10 kB",
    steps(function* (node) {
      const texts = Array.from({ length: 200 }, (_, at) => String(at).padEnd(10_000, "x"))
      for (const [at, id] of texts.map((text) => node.echo(`"${text}"`)).entries()) {
        assert.isTrue((yield* node.ok(id)).body.echo === texts[at])
      }
    })
  ],
  [
    "a reply that JSON cannot express",
    steps(function* (node) {
      const { body } = yield* node.reply(node.request('"type":"unencodable"'))
      assert.strictEqual(body.code, 13)
      assert.match(body.text, /TypeError.*(set|BigInt)|NaN/)
    }),
    // In these languages, encoding such a value throws an exception.
    ({ language }) => ["js", "python", "ruby"].includes(language)
  ]
]

/** Each of these cases gets a new node with the given name. */
const ofNewNode: Readonly<Record<string, ReadonlyArray<Case>>> = {
  n1: [
    [
      "messages before init",
      steps(function* (node) {
        node.write(node.line('{"type":"news"}', "n2"))
        assert.deepInclude((yield* node.reply(node.echo("1"))).body, { type: "error", code: 11 })
        yield* start(node)
        yield* node.isSilent
      })
    ],
    [
      "requests that arrive together with init, and an input that ends without a newline",
      steps(function* (node) {
        const ids = Array.from({ length: 20 }, (_, at) => at + 2)
        const echoes = ids.map((id) => node.line(`{"type":"echo","msg_id":${id},"echo":1}`))
        const exit = node.end!([node.line(`{${node.init},"msg_id":1}`), ...echoes].join("").trim())
        assert.strictEqual(yield* exit, 0)
        yield* Effect.forEach([1, ...ids], node.ok)
      }),
      forProcesses
    ]
  ],
  n3: [
    [
      "a call in the handler of init",
      steps(function* (node) {
        const init = node.request(node.init)
        const ask = yield* node.asked
        const echo = node.echo("1")
        node.answer(ask)
        yield* Effect.forEach([init, echo], node.ok)
      })
    ]
  ],
  n4: [["background work that the handler of init starts", (node) => Effect.andThen(start(node), node.isSilent)]]
}

interface Host {
  readonly isProcess: boolean
  /** Starts a node for a test, and stops it afterwards. */
  run(id: string, test: (node: Peer) => Effect.Effect<unknown, unknown>): Effect.Effect<unknown, unknown>
}

/** Runs a program as a process, in a locale without UTF-8. */
export const asProcess = (file: string, env: NodeJS.ProcessEnv = {}): Host => ({
  isProcess: true,
  run: Effect.fnUntraced(function* (id, test) {
    const lines = yield* Queue.unbounded<string, string>()
    const closed = yield* Deferred.make<number | null>()
    const child = yield* Effect.acquireRelease(
      Effect.sync(() => spawn(file, { env: { ...process.env, LC_ALL: "C", ...env } })),
      (started) => Effect.sync(() => started.kill("SIGKILL"))
    )
    let log = ""
    child.stdin.on("error", () => {})
    child.stderr.on("data", (text) => (log += text))
    child.stdout.setEncoding("utf8").on("data", into(lines))
    child.on("close", (code) => {
      Queue.failCauseUnsafe(lines, Cause.fail(`ended with code ${code}: ${log.slice(-1000)}`))
      Deferred.doneUnsafe(closed, Effect.succeed(code))
    })
    const end = (text: string) => {
      child.stdin.end(text)
      return Deferred.await(closed)
    }
    yield* test(peerOf(id, lines, (text) => child.stdin.write(text), end))
  }, Effect.scoped)
})

/** Runs a program in simulated time. The test takes the place of the network at its stdin and stdout. */
export const inSimulatedTime = (file: string): Host => ({
  isProcess: false,
  run: Effect.fnUntraced(function* (id, test) {
    const program = yield* ProgramFile.start({ program: file })
    let guest: Guest
    let lines: Queue.Queue<string, string>
    const tapped: Program = (machine) => (guest = program({ ...machine, stdout: into(lines) }))
    const { host, run } = World.make(tapped, { seed: "0", latency: 0, latencyDistribution: "constant" })
    yield* Effect.gen(function* () {
      // A queue wakes its reader with the scheduler of its creator, so it is made within the simulation.
      lines = yield* Queue.unbounded<string, string>()
      const { failure } = yield* host.start(NodeId.make(id))
      yield* Effect.forkScoped(Effect.catch(failure, ({ log, text }) => Queue.fail(lines, [text, ...log].join("\n"))))
      // Time passes once the program waits for its input.
      yield* Effect.sleep("1 second")
      yield* test(peerOf(id, lines, (text) => guest.deliver(String(text))))
    }).pipe(Effect.scoped, run)
  })
})

const into = (lines: Queue.Queue<string, string>) => splitLines((line) => void Queue.offerUnsafe(lines, line))

type Peer = ReturnType<typeof peerOf>

/** Plays the client c1 and the node n2 for a node. `end` closes its input, and waits for its exit code. */
const peerOf = (
  id: string,
  lines: Queue.Queue<string, string>,
  write: (text: string | Buffer) => void,
  end?: (text: string) => Effect.Effect<number | null>
) => {
  /** The node's messages that no step has asked for yet. */
  const unread: Array<any> = []
  let lastId = 0
  const take = Effect.fnUntraced(function* (isWanted: (message: any) => boolean) {
    while (!unread.some(isWanted)) {
      const raw = yield* Queue.take(lines)
      unread.push({ ...JSON.parse(raw), raw })
      assert.strictEqual(unread.at(-1).src, id)
    }
    return unread.splice(unread.findIndex(isWanted), 1)[0]
  })
  const line = (body: string, src = "c1") => `{"id":1,"src":"${src}","dest":"${id}","body":${body}}\n`
  const request = (fields: string) => {
    write(line(`{${fields},"msg_id":${++lastId}}`))
    return lastId
  }
  const echo = (json: string) => request(`"type":"echo","echo":${json}`)
  const reply = (msgId: number) => take(({ body, dest }) => dest === "c1" && body.in_reply_to === msgId)
  const ok = (msgId: number) =>
    Effect.tap(reply(msgId), ({ body }) => Effect.sync(() => assert.match(body.type, /_ok$/, body.text)))
  return {
    write,
    end,
    line,
    request,
    echo,
    reply,
    ok,
    init: `"type":"init","node_id":"${id}","node_ids":["${id}","n2"]`,
    asked: take(({ dest }) => dest === "n2"),
    answer: ({ body }: any, fields: object = {}) =>
      write(line(JSON.stringify({ type: `${body.type}_ok`, value: 7, ...fields, in_reply_to: body.msg_id }), "n2")),
    /** Asserts that the node still answers, and has sent nothing else. */
    isSilent: Effect.gen(function* () {
      yield* Effect.sleep("50 millis")
      yield* ok(echo("0"))
      assert.deepStrictEqual(unread, [])
    })
  }
}
