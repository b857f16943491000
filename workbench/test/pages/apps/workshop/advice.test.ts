import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as NodeRun from "../../../../pages/apps/workshop/NodeRun.ts"
import { adviceOn, errorOf, whyStopped } from "../../../../pages/apps/workshop/advice.ts"
import { handlerWith, nodeWith, typoWithRetries } from "../../../support/pages/apps/workshop/mistakes.ts"
import { programOf } from "../../../support/pages/programs.ts"

/** What the page says about a run that the program has stopped. */
const stoppedBy = (run, code) =>
  Effect.map(Effect.flip(run), (failed) => whyStopped({ ...failed, problem: failed.text }, code))

/** A short strict test of a node with these handlers. */
const test = (challenge: string, handlers: string, faults = {}) => {
  const code = `import { MaelstromError, Node } from "./maelstrom.mjs"\n\nconst node = new Node()\n${handlers}\nnode.run()\n`
  const flags = { strict: "true", "time-limit": "1", ...faults }
  const [scenario, program] = [{ challenge, flags }, programOf(code)]
  return { code, run: NodeRun.run(scenario, program), smallest: NodeRun.smallest({ scenario, program }) }
}

const inMain = (lines) =>
  `import { Node } from "./maelstrom.mjs"\nfunction main() {\nconst node = new Node()\n${lines}\n}\nmain()`

const refusing = '() => { throw new MaelstromError(11, "busy") }'

/** Like `test`, for a whole program. */
const testOf = (challenge, code) => NodeRun.run({ challenge, flags: { "time-limit": "3" } }, programOf(code))

const broadcast = (send: string) => `
const seen = []
node.on("topology", () => ({}))
node.on("read", () => ({ messages: seen }))
node.on("broadcast", (src, { message }) => {
  seen.push(message)
  for (const to of node.ids) ${send}
})`

const counter = (add: string) => `
node.on("read", () => ({ value: 0 }))
node.on("add", async (src, { delta }) => {
  ${add}
})`

const log = `
const logs = {}
const commits = {}
node.on("send", (src, { key, msg }) => ({ offset: (logs[key] ??= []).push(msg) - 1 }))
node.on("poll", (src, { offsets }) => {
  const msgs = {}
  for (const key in offsets) msgs[key] = (logs[key] ?? []).map((msg, offset) => [offset, msg]).slice(offsets[key])
  return { msgs }
})
node.on("commit_offsets", (src, { offsets }) => { Object.assign(commits, offsets) })
node.on("list_committed_offsets", () => ({ offsets: commits }))`

describe("the advice after a run that failed", () => {
  it.effect.each([
    {
      mistake: "a function without return",
      challenge: "1",
      program: 'node.on("echo", (src, { echo }) => { echo })',
      advice: /^The function for “echo” returns no object\. Is “return” missing\?/
    },
    {
      mistake: "an error whose name does not end in Error",
      challenge: "1",
      program: `class Missing extends Error { get name() { return "Missing" } }
node.on("echo", () => { throw new Missing("no echo") })`,
      advice: /^In line 5: Missing: no echo$/
    },
    {
      mistake: "an error without a message",
      challenge: "1",
      program: 'node.on("echo", () => { throw new RangeError() })',
      advice: /^In line 4: RangeError$/
    },
    {
      mistake: "a thrown text",
      challenge: "1",
      program: 'node.on("echo", () => { throw "no echo" })',
      advice: /^In line 4: Thrown: 'no echo'$/
    },
    {
      mistake: "an object that a promise is rejected with",
      challenge: "1",
      program: 'node.on("echo", () => Promise.reject({ code: 11 }))',
      advice: /^Requests fail with “\{ code: 11 \}”\.$/
    },
    {
      mistake: "a missing handler in a program that logs its stack",
      challenge: "1",
      program: "console.error(new Error().stack)",
      advice: /^Your program has no handler for “echo”/
    },
    {
      mistake: "the sender mistaken for the body",
      challenge: "1",
      program: 'node.on("echo", (body) => ({ echo: body.echo }))',
      advice: /^The answer to “echo” is empty: .* gets the sender first/
    },
    {
      mistake: "the sender mistaken for the body in a named function",
      challenge: "1",
      program: 'node.on("echo", async function answer(body) { return { echo: body.echo } })',
      advice: /^The answer to “echo” is empty: .* gets the sender first/
    },
    {
      mistake: "a field that does not exist",
      challenge: "1",
      program: 'node.on("echo", (src, { text }) => {\n  return { echo: text }\n})',
      advice: /^The answer to “echo” is empty: what it returns is undefined/
    },
    {
      mistake: "a text instead of an object",
      challenge: "1",
      program: 'node.on("echo", (src, { echo }) => echo)',
      advice: /^The function for “echo” returns a text or a list\./
    },
    {
      mistake: "a function that never returns",
      challenge: "1",
      program: 'node.on("echo", () => new Promise(() => {}))',
      advice: /^The answers come too late, or never\./
    },
    {
      mistake: "a set in an answer",
      challenge: "3a",
      program: broadcast("{}").replace("messages: seen", "messages: new Set(seen)"),
      advice: /JSON has no sets\. \[\.\.\.set\] makes a list/
    },
    {
      mistake: "whole bodies kept as numbers",
      challenge: "3a",
      program: broadcast("{}").replace("{ message }", "message"),
      advice: /^In general, a read may contain only the values that clients sent/
    },
    {
      mistake: "a misspelt field whose value is kept",
      challenge: "3a",
      program: broadcast("{}").replace("{ message }", "{ mesage: message }"),
      advice: /^The list has null in it: .* undefined/
    },
    {
      mistake: "texts in place of numbers",
      challenge: "3a",
      program: broadcast("{}").replace("push(message)", "push(String(message))"),
      advice: /^In general, a value has to keep its JSON type/
    },
    {
      mistake: "a number that a node adds twice",
      challenge: "3b",
      program: `${broadcast('node.send(to, { type: "news", message })')}
node.on("news", (src, { message }) => { seen.push(message) })`,
      advice: /^In general, a node can receive a value several times/
    },
    {
      mistake: "an error that ends a function before it has told all nodes",
      challenge: "3b",
      program: `${broadcast('await node.call(to, { type: "news", message }, 100)').replace("(src, { message }) =>", "async $&")}
node.on("news", () => new Promise(() => {}))`,
      advice: /^Requests fail with “no reply from n0 within 100 ms”: node\.call throws this error/
    },
    {
      mistake: "a message without a type",
      challenge: "3b",
      program: broadcast("node.send(to, { message })"),
      advice: /^Your nodes send {"message":\d+}, which has no type\./
    },
    {
      mistake: "a message for which there is no handler",
      challenge: "3b",
      program: broadcast('node.send(to, { type: "news", message })'),
      advice: /^Your program has no handler for “news”/
    },
    {
      mistake: "names of nodes that are read too early",
      challenge: "3b",
      program: `const others = node.ids.filter((id) => id !== node.id)${broadcast("{}").replace("node.ids", "others")}`,
      advice: /^Line 4 runs before the node has its name and knows the others\./
    },
    {
      mistake: "an error of a store that the program does not expect",
      challenge: "4",
      program: counter('await node.call("seq-kv", { type: "read", key: "sum" })'),
      advice: /^Requests fail with “key does not exist”: node\.call throws this error\./
    },
    {
      mistake: "a request that a store does not know",
      challenge: "4",
      program: counter('await node.call("seq-kv", { type: "set", key: "sum", value: delta })'),
      advice: /^Requests fail with “seq-kv knows no set, only read, write, cas”\.$/
    },
    {
      mistake: "an addition that counts twice",
      challenge: "4",
      program: `let total = 0
node.on("read", () => ({ value: total }))
node.on("add", (src, { delta }) => {
  total += delta
  for (const to of node.ids) node.send(to, { type: "more", delta })
})
node.on("more", (src, { delta }) => { total += delta })`,
      advice: /^In general, .* counts there exactly once/
    },
    {
      mistake: "commits that a single node does not keep",
      challenge: "5a",
      program: log.replace("Object.assign(commits, offsets)", ""),
      advice: /^In general, a committed offset must never go back/
    },
    {
      mistake: "one list for all logs",
      challenge: "5a",
      program: log.replaceAll("logs[key]", "logs.all"),
      advice: /^In general, a poll may return only the records that were sent to that log/
    },
    {
      mistake: "steps of a transaction that are missing in its answer",
      challenge: "6a",
      program: `const all = {}
node.on("txn", (src, { txn }) => {
  const reads = []
  for (const [f, key, value] of txn) {
    if (f === "r") reads.push([f, key, all[key] ?? null])
    else all[key] = value
  }
  return { txn: reads }
})`,
      advice: /^The answer has \d of \d steps\./
    }
  ])("explains $mistake", ({ advice, challenge, program }) =>
    Effect.gen(function* () {
      const { code, run } = test(challenge, program)
      assert.match(adviceOn(challenge, yield* run, code), advice)
    })
  )

  it.effect.each([
    ["1", "echo", "() => ({})", /echo is missing/, /^The answer to “echo” is empty: what it returns is undefined/],
    ["1", "echo", "(src, body) => ({ echo: body.ech })", /echo is missing/, /^The answer to “echo” is empty: what/],
    ["1", "echo", "(src, body) => ({ text: body.echo })", /echo is missing/, /^“What clients send” lists the fields/],
    ["1", "echo", "(\n  body\n) => {\n  return { echo: body.echo }\n}", /echo is missing/, /gets the sender first/],
    ["1", "echo", "() => { [1].map(() => { return {} }) }", /echo is missing/, /returns no object/],
    ["2", "generate", "(src) => ({ id: undefined })", /id is missing/, /^The answer to “generate” is empty: what/],
    ["1", "echo", refusing, /^A request was refused\./, /^The function for “echo” refuses .* “busy”\.$/],
    ["1", "echo", refusing.replace("11, ", ""), /No echo succeeded/, /^Requests fail with an error that has no text/],
    ["2", "generate", refusing, /failed/, /^The function for “generate” refuses .* “busy”\.$/]
  ])("is the same for the smallest run of challenge %s: %s, %j", ([challenge, type, handler, finding, advice]) =>
    Effect.gen(function* () {
      const { code, run, smallest } = test(challenge, `node.on("${type}", ${handler})`)
      for (const judged of [yield* run, yield* smallest]) {
        assert.match(`${judged.conclusion.headline[0].text} ${judged.conclusion.lead}`, finding)
        assert.match(adviceOn(challenge, judged, code), advice)
      }
    })
  )

  /** A node that loses values, because it tells only one other node. */
  const tellingOne = (names, others, news = 'node.on("news", (src, { message }) => void seen.push(message))') =>
    `${names}${broadcast('if (to === "n0") node.send(to, { type: "news", message })').replace("node.ids", others)}\n${news}`

  const plain = test("3b", tellingOne("", "node.ids"))
  const plainRun = Effect.runSync(Effect.cached(plain.run))

  it.effect.each([
    ...[
      'node.on(\n  "news",\n  (src, { message }) => void seen.push(message)\n)',
      "node\n  .on( `news`, (src, { message }) => void seen.push(message))",
      'node["on"]("news", (src, { message }) => void seen.push(message))',
      'const on = node.on.bind(node)\non("news", (src, { message }) => void seen.push(message))',
      'const { on } = node\non.call(node, "news", (src, { message }) => void seen.push(message))',
      'node.on("ne" + "ws", (src, { message }) => void seen.push(message))'
    ].map((news) => tellingOne("", "node.ids", news)),
    tellingOne("const others = { all: () => node.ids }", "others.all()"),
    tellingOne("const others = { get all() { return node.ids } }", "others.all"),
    tellingOne("const others = [() => node.ids]", "others[0]()"),
    tellingOne("const Others = class { all = node.ids }", "new Others().all"),
    tellingOne('const text = "node.id" // Not node.ids.', "node.ids"),
    tellingOne('let others = node.ids\nnode.on("init", () => void (others = node.ids))', "others"),
    tellingOne('let me = node.id\nnode.on("init", () => void (me ||= node.id))', "node.ids"),
    tellingOne('const own = { id: node.id }\nnode.on("init", () => void (own.id = node.id))', "node.ids"),
    tellingOne('const all = [...node.ids]\nnode.on("init", () => node.ids.forEach((id, at) => (all[at] = id)))', "all")
  ])("names no mistake that the program lacks, however it is written: %j", (program) =>
    Effect.gen(function* () {
      const written = test("3b", program)
      const advice = adviceOn("3b", yield* plainRun, plain.code)
      assert.notMatch(advice, /no handler|runs before/)
      assert.strictEqual(adviceOn("3b", yield* written.run, written.code), advice)
    })
  )

  it.effect.each([
    [tellingOne("const others =\n  node.ids", "others"), /^Line 5 runs before the node has its name/],
    [tellingOne("const others = (node.ids ?? [])", "others"), /^Line 4 runs before the node has its name/],
    [tellingOne("const { ids } = node", "ids"), /^Line 4 runs before the node has its name/],
    [tellingOne("", "node.ids", '// node.on("news", () => {})'), /^Your program has no handler for “news”/]
  ])("names a mistake, however it is written: %j", ([program, advice]) =>
    Effect.gen(function* () {
      const { code, run } = test("3b", program)
      assert.match(adviceOn("3b", yield* run, code), advice)
    })
  )

  it.effect.each([
    {
      use: "a table whose entries grow",
      challenge: "4",
      program: `const counts = Object.fromEntries(node.ids.map((id) => [id, 0]))
node.on("add", (src, { delta }) => { counts[node.id] += delta })
node.on("read", () => ({ value: Object.values(counts).reduce((sum, count) => sum + count, 0) }))`
    },
    {
      use: "a table whose entries are replaced",
      challenge: "3b",
      program: `const outbox = Object.fromEntries(node.ids.map((id) => [id, []]))
${broadcast("outbox[to].push(message)").replace("of node.ids", "in outbox")}
node.on("news", (src, { all }) => void seen.push(...all))
setInterval(() => { for (const to in outbox) { node.send(to, { type: "news", all: outbox[to] }); outbox[to] = [] } }, 100)`
    },
    {
      use: "a number that grows",
      challenge: "2",
      program: 'let next = node.ids.indexOf(node.id)\nnode.on("generate", () => ({ id: (next += node.ids.length) }))'
    },
    { use: "an answer", challenge: "2", program: 'const me = node.id\nnode.on("generate", () => ({ id: me }))' }
  ])("names the line that reads the names too early for $use", ({ challenge, program }) =>
    Effect.gen(function* () {
      const { code, run } = test(challenge, program)
      assert.include(adviceOn(challenge, yield* run, code), "Line 4 runs before the node has its name")
    })
  )

  it.effect("names the mistakes of a node that a function makes", () =>
    Effect.gen(function* () {
      const code = inMain(`${tellingOne("", "node.ids", "")}\nnode.run()`)
      assert.include(adviceOn("3b", yield* testOf("3b", code), code), "no handler for “news”")
      assert.include((yield* stoppedBy(testOf("1", inMain("")), inMain(""))).text, "node.run() is missing")
    })
  )

  it.effect("does not take a class of the program for the library's Node", () =>
    Effect.gen(function* () {
      const library = programOf("").files["maelstrom.mjs"].replace("  on(", "  handle(").replace("  run(", "  main(")
      const own = (lines) => `${library}\nconst node = new Node()\n${lines.replaceAll("node.on(", "node.handle(")}`
      const code = own(`${tellingOne("", "node.ids")}\nnode.main()`)
      assert.notInclude(adviceOn("3b", yield* testOf("3b", code), code), "no handler")
      const silent = own('node.on("init", () => new Promise(() => {}))\nnode.main()')
      assert.notInclude((yield* stoppedBy(testOf("1", silent), silent)).text, "node.run()")
    })
  )

  it.effect.each([
    ["// node.run()", /node\.run\(\) is missing/],
    ["node.run", /node\.run\(\) is missing/],
    ['node.on("init", () => new Promise(() => {}))\nnode.run( )', /^(?!.*is missing)/],
    ['node.send("n1", { type: "hello" })\nnode.run()', /line 3: This line sends a message before the node has its name/]
  ])("explains why a node did not answer init: %j", ([ending, said]) =>
    Effect.gen(function* () {
      const code = nodeWith(ending).replace(/node\.run\(\)$/, "")
      assert.match((yield* stoppedBy(testOf("1", code), code)).text, said)
    })
  )

  it.effect.each([
    {
      challenge: "2",
      program: 'let next = 0\nnode.on("generate", () => ({ id: `${node.id} ${next++}` }))',
      advice: /^A crashed node answers nobody/
    },
    { challenge: "5a", program: log, advice: /^The restart of step \d+ erased a node's memory/ }
  ])("is about a crash that the visitor has caused: challenge $challenge", ({ advice, challenge, program }) =>
    Effect.gen(function* () {
      const { code, run } = test(challenge, program, { interventions: "0.3 crash n0, 0.5 restart n0" })
      assert.match(adviceOn(challenge, yield* run, code), advice)
    })
  )

  it.effect("names the error of the handler that failed in the proof, whichever error was logged first", () =>
    Effect.gen(function* () {
      const program = `
node.on("topology", () => ({}))
node.on("broadcast", () => inBroadcast)
node.on("read", () => inRead)`
      const { code, run } = test("3a", program, { rate: "50" })
      const judged = yield* run
      const [first] = judged.data.summary.anomalies
      const own = first!.operations[0]!.f === "read" ? "inRead" : "inBroadcast"
      for (const errors of [judged.errors, judged.errors.toReversed()]) {
        assert.include(adviceOn("3a", { ...judged, errors }, code), own)
      }
    })
  )

  it.effect("does not mistake a long answer for another node's request", () =>
    Effect.gen(function* () {
      const program = broadcast(`if (to !== node.id) node.call(to, { values: seen, type: "all" })`)
      const { code, run } = test(
        "3b",
        `${program}\nnode.on("all", (src, { values }) => ({ values: [...values, ..."x".repeat(500)] }))`
      )
      assert.notMatch(adviceOn("3b", yield* run, code), /no handler|no type/)
    })
  )

  it.effect("reports no missing handler if a program registers handlers through a variable", () =>
    Effect.gen(function* () {
      const program = broadcast('node.send(to, { type: "news", message })')
      const { code, run } = test("3b", `${program}\nfor (const type of ["news"]) node.on(type, () => ({}))`)
      assert.notMatch(adviceOn("3b", yield* run, code), /no handler/)
    })
  )

  it.effect.each([
    {
      mistake: "a message that is not an object",
      program: broadcast("node.send(to, message)"),
      line: 10,
      advice: /^node\.send takes the name of a node and an object with a type/
    },
    {
      mistake: "a message in place of the name of a node",
      program: broadcast('node.send({ type: "news", message }, to)'),
      line: 10,
      advice: /^node\.send takes the name of a node and an object with a type/
    },
    {
      mistake: "a function that awaits and is not async",
      program: `async function ask() {
  await node.call("n0", {})
}
node.on("read", () => {
  const first = await ask()
})`,
      advice: /^await needs an async function/,
      line: 8
    },
    {
      mistake: "types of TypeScript",
      program: `node.on("read", (src: string) => ({ messages: [] }))`,
      advice: /^Types such as “: string” belong to TypeScript/,
      line: 4
    },
    {
      mistake: "a list as the answer to a request of the setup",
      program: `let neighbours
node.on("topology", (src, { topology }) => neighbours = topology[node.id])`,
      advice: /^The function for “topology” returns a text or a list\..* braces/
    },
    {
      mistake: "a request of the setup that has no handler",
      program: 'node.on("read", () => ({ messages: [] }))',
      advice: /^Your program has no handler for “topology”/
    }
  ])("explains why a program was stopped: $mistake", ({ advice, line, program }) =>
    Effect.gen(function* () {
      const { code, run } = test("3b", program)
      const { mistake } = yield* stoppedBy(run, code)
      assert.match(mistake.message, advice)
      assert.strictEqual(mistake.line, line)
    })
  )
})

describe("an exception in a handler", () => {
  it.effect.each([
    { retries: "at once", afterFailure: "" },
    { retries: "with a log line each", afterFailure: "console.error(error)" },
    { retries: "twice", afterFailure: "tell(id, message)" },
    { retries: "after a millisecond", afterFailure: "await new Promise((done) => setTimeout(done, 1))" }
  ])("comes before the flood of calls that are repeated $retries", ({ afterFailure }) =>
    Effect.gen(function* () {
      const code = typoWithRetries(afterFailure)
      const said = yield* Effect.match(NodeRun.run({ challenge: "3c", flags: { rate: "100" } }, programOf(code)), {
        onSuccess: (run) => adviceOn("3c", run, code),
        onFailure: (failed) => whyStopped({ ...failed, problem: failed.text }, code).text
      })
      assert.match(said, /^(On n\d, |In )line 12: ReferenceError: remembr is not defined/)
    })
  )

  it.effect("is found although thousands of lines were logged after it", () =>
    Effect.gen(function* () {
      const noisy = 'for (let i = 0; i < 2000; i++) console.error(i)\necho = "other"'
      const code = handlerWith(`if (!node.hasFailed) { node.hasFailed = true; typo }\n${noisy}`)
      assert.strictEqual(
        adviceOn("1", yield* testOf("1", code), code),
        "In line 4: ReferenceError: typo is not defined"
      )
    })
  )

  it.effect("does not lend its line to a later error that ends the node", () =>
    Effect.gen(function* () {
      const code = handlerWith("setTimeout(() => second, 100)\nfirst")
      const { text } = yield* stoppedBy(testOf("1", code), code)
      assert.strictEqual(text, "On n0, line 4: ReferenceError: second is not defined")
    })
  )
})

/** The ways in which a program may log an error that it has caught. */
const loggings = [
  "console.error(error)",
  "console.error(error.stack)",
  'console.error("failed:", error)',
  'console.error("Error:", error)',
  "console.error(`${error} in ${node.id}`)",
  'console.error("Error: " + error.message)'
]

/** A node of challenge 4 that loses additions. It runs `step` in line 5, and `logging` if that throws. */
const catching = (step, logging, more = "") => `import { Node } from "./maelstrom.mjs"
const node = new Node()
node.on("read", () => ({ value: 0 }))
node.on("add", async () => {
  try { ${step} } catch (error) { ${logging} }
})
${more}
node.run()`

const refused = 'await node.call("seq-kv", { type: "read", key: "sum" })'

describe("an error of node.call that the program has caught and logged", () => {
  const calls = [
    refused,
    'await node.call("seq-kv", { type: "read", key: "sum" }, 0)',
    `await node.call("seq-kv", { type: "write", key: "sum", value: "${"long ".repeat(100)}" }); ` +
      'await node.call("seq-kv", { type: "cas", key: "sum", from: 1, to: 2 })'
  ]

  it.effect.each(loggings)("changes no advice and marks no line: %s", (logging) =>
    Effect.forEach(calls, (call) =>
      Effect.gen(function* () {
        const [code, silent] = [catching(call, logging), catching(call, "")]
        const run = yield* testOf("4", code)
        assert.isNotEmpty(run.errors)
        assert.strictEqual(adviceOn("4", run, code), adviceOn("4", yield* testOf("4", silent), silent))
        assert.isUndefined(errorOf(run))
      })
    )
  )

  it.effect.each(loggings)("does not hide a typo that is logged in the same way: %s", (logging) =>
    Effect.gen(function* () {
      const code = catching(`if (node.hasAdded) nod.id; node.hasAdded = true; ${refused}`, logging)
      const run = yield* testOf("4", code)
      assert.match(adviceOn("4", run, code), /nod is not defined/)
      assert.strictEqual(errorOf(run).line, /\$|\+/.test(logging) ? undefined : 5)
    })
  )

  it.effect.each([
    { logging: "console.error(error)", advice: /^In line 5: Error: seq-kv knows no raed/ },
    { logging: "console.error(`${error}`)", advice: /^Error: seq-kv knows no raed/ }
  ])("shows a typo if the store does not know the type of the request: $logging", ({ advice, logging }) =>
    Effect.gen(function* () {
      const code = catching(refused.replace("read", "raed"), logging)
      assert.match(adviceOn("4", yield* testOf("4", code), code), advice)
    })
  )

  it.effect("does not take the place of an error that the program throws with the same text", () =>
    Effect.gen(function* () {
      const code = catching(refused, "console.error(error)\nthrow new Error(error.message)").replace('"add"', '"echo"')
      assert.strictEqual(errorOf(yield* testOf("1", code)).line, 6)
    })
  )

  it.effect("does not hide the error of the program's own function named call", () =>
    Effect.gen(function* () {
      const code = catching("call()", loggings[0], 'function call() { throw new Error("no total") }')
      assert.strictEqual(adviceOn("4", yield* testOf("4", code), code), "In line 7: Error: no total")
    })
  )

  it.effect.each([
    { end: "a typo", more: "setTimeout(() => nod.id, 2000)", line: 7 },
    { end: "an error of its own", more: 'setTimeout(() => { throw new Error("no") }, 2000)', line: 7 },
    { end: "an exit", more: "setTimeout(() => process.exit(1), 2000)", line: undefined },
    {
      end: "a call that nothing catches",
      more: `node.run(); await new Promise((done) => setTimeout(done, 2000)); ${refused}`,
      line: 7
    }
  ])("is not marked if $end stops the program later", ({ line, more }) =>
    Effect.gen(function* () {
      const code = catching(refused, loggings[0], more)
      const { log, text } = yield* Effect.flip(testOf("4", code))
      assert.include(log.join("\n"), "node.mjs:5:")
      assert.strictEqual(whyStopped({ log, problem: text }, code).mistake.line, line)
    })
  )
})

describe("the line of a mistake", () => {
  it.effect.each(["one\\ntwo", "one\\n\\n  reason: two", "one\\r\\nTypeError: two"])(
    "is named for an error whose message is %s",
    (message) =>
      Effect.gen(function* () {
        const code = handlerWith(`throw new Error("${message}")`)
        assert.match(adviceOn("1", yield* testOf("1", code), code), /^In line 4: Error: one .*two$/)
      })
  )

  it.effect.each([
    { slip: 'for (const peer in node.ids) node.send(peer, { type: "news" })', said: /sent a message to 0, which does/ },
    { slip: 'await node.call("n9", { type: "news" })', said: /sent a message to n9, which does not exist/ }
  ])("is named for $slip", ({ said, slip }) =>
    Effect.gen(function* () {
      const code = handlerWith(slip)
      const { mistake } = yield* stoppedBy(testOf("1", code), code)
      assert.strictEqual(mistake.line, 4)
      assert.match(mistake.message, said)
    })
  )

  it.effect.each(["{ echo: 1 }", "[].at(0)", '"echo"'])("is named if the handler is %s", (handler) =>
    Effect.gen(function* () {
      const code = nodeWith(`node.on("echo", ${handler})`)
      const { text } = yield* stoppedBy(testOf("1", code), code)
      assert.match(text, /^On n0, line 3: TypeError: The handler for "echo" is not a function/)
    })
  )

  it.effect.each([
    ["console.eror(1)", "TypeError: console.eror is not a function"],
    ['await import("./maelstrom.js")', "Error: Cannot find module './maelstrom.js'"]
  ])("is named with the error of Node for %s", ([typo, error]) =>
    Effect.gen(function* () {
      const code = handlerWith(typo)
      assert.strictEqual(adviceOn("1", yield* testOf("1", code), code), `In line 4: ${error}`)
    })
  )
})
