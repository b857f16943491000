/** Programs that use a part of Node, with their verdict on the command line, and the part if the workshop `lacks` it. */
import { nodeWith } from "./mistakes.ts"

const asCommonJs = (code: string) => code.replace(/^import (.*) from (.*)/, "const $1 = require($2)")

/** A node that tells no other node, and keeps its values in `place`. */
const keeping = (place: string, lacks?: string, format = (code: string) => code) => ({
  name: `values that are kept in ${place}`,
  challenge: "3b",
  code: format(
    nodeWith(`const seen = (${place})
node.on("topology", () => ({}))
node.on("read", () => ({ messages: seen }))
node.on("broadcast", (src, { message }) => void seen.push(message))`)
  ),
  verdict: "invalid",
  lacks
})

/** A node whose ids are the values of an expression. */
const ids = (
  id: string,
  { before = "", format = (code: string) => code, lacks = undefined, verdict = "valid" } = {}
) => ({
  name: `ids from ${id}${before && ` after ${before}`}`,
  challenge: "2",
  code: format(nodeWith(`${before}\nlet n = 0\nnode.on("generate", async () => ({ id: ${id} }))`)),
  verdict,
  lacks
})

/** A right node that runs these statements first. */
const after = (before: string, options = {}) => ids("`${node.id} ${n++}`", { before, ...options })

/** A node that answers only when its timer calls `flush`. */
const flushing = (start: string) => ({
  name: start,
  challenge: "1",
  code: nodeWith(`const waiting = []
const flush = () => waiting.splice(0).forEach((answer) => answer())
node.on("echo", (src, { echo }) => new Promise((resolve) => waiting.push(() => resolve({ echo }))))
${start}`),
  verdict: "valid",
  lacks: undefined
})

/** A node without the library, which passes the text of its stdin to `take`. */
const reading = (start: string, { lacks = undefined, print = "console.log(line)", verdict = "valid" } = {}) => ({
  name: `${start}, and ${print}`,
  challenge: "1",
  code: `let rest = ""
const take = (text) => {
  const lines = (rest + text).split("\\n")
  rest = lines.pop()
  lines.map((line) => JSON.parse(line)).forEach(async ({ src, dest, body: { type, msg_id, echo } }) => {
    const line = JSON.stringify({ src: dest, dest: src, body: { type: type + "_ok", in_reply_to: msg_id, echo } })
    ${print}
  })
}
${start}`,
  verdict,
  lacks
})

const onData = 'process.stdin.on("data", take)'
const commonJs = { format: asCommonJs }
const stopped = { verdict: "stopped" }

export const partsOfNode = [
  ...["process", "globalThis", "import.meta", "{ performance, crypto }"].map((part) => after(`console.error(${part})`)),
  keeping("globalThis.seen ??= []"),
  keeping("global.seen ??= []"),
  keeping("globalThis.all ??= [], all"),
  keeping('globalThis[Symbol.for("seen")] ??= []'),
  keeping("process.seen ??= []"),
  keeping("Math.seen ??= []"),
  keeping('typeof all === "undefined" ? (all = []) : all', undefined, asCommonJs),
  keeping("Array.seen ??= []", "A separate Array.seen for each node"),
  keeping("Map.prototype.seen ??= []", "A separate Map.prototype.seen for each node"),
  keeping('Function("return this")().seen ??= []', "A separate globalThis.seen for each node"),

  flushing("globalThis.setInterval(flush, 1000)"),
  flushing("const { setInterval: every } = global\nevery(flush, 1000)"),
  flushing(
    'import { setInterval } from "node:timers/promises"\nvoid (async () => { for await (const _ of setInterval(1000)) flush() })()'
  ),
  flushing(
    'import { scheduler } from "timers/promises"\nvoid (async () => { for (;;) flush(await scheduler.wait(1000)) })()'
  ),
  flushing(
    "const real = setTimeout\nglobalThis.setTimeout = (work) => real(work, 9)\nconst next = () => setTimeout(() => next(flush()), 1e6)\nnext()"
  ),
  flushing(
    "const began = globalThis.Date.now()\nsetInterval(() => globalThis.Date.now() - began > 500 && flush(), 100)"
  ),
  flushing("setInterval(() => globalThis.performance.now() > 500 && process.uptime() > 0.5 && flush(), 100)"),

  ids("globalThis.crypto.randomUUID()"),
  ids("globalThis.Math.random()"),
  ids("webcrypto.getRandomValues(new Uint32Array(4)).join()", {
    before: 'import { webcrypto, createHash } from "crypto"'
  }),
  ids("`${process.pid} ${n++}`"),
  ids("`${node.id} ${process.hrtime.bigint()}`"),
  ids("`${node.id} ${process.hrtime()}`"),
  ids("globalThis.Date.now()", { verdict: "invalid" }),
  ids("(globalThis.count = (globalThis.count ?? 0) + 1)", { verdict: "invalid" }),
  ids("btoa(structuredClone(node.id) + ' ' + n++)"),
  ids("[node.id, n++].last()", { before: "Array.prototype.last = function () { return this.join() }" }),
  ids("[node.id, n++].last()", { verdict: "invalid" }),
  ids('randomBytes(16).toString("hex")', {
    before: 'import { randomBytes } from "crypto"',
    lacks: "crypto.randomBytes"
  }),
  ids("all.randomInt(2 ** 47)", { before: 'import * as all from "node:crypto"', lacks: "crypto.randomInt" }),
  ids('Buffer.from(`${node.id} ${n++}`).toString("hex")', { lacks: "Buffer.from" }),
  ids("await new Blob([`${node.id} ${n++}`]).text()", { lacks: "Blob" }),
  ids("[crypto.subtle && node.id, n++]", { lacks: "crypto.subtle" }),
  ids("[process.ppid, n++]", { lacks: "process.ppid", verdict: "invalid" }),
  ids("(() => { try { return process.cpuUsage().user } catch { return Math.random() } })()", {
    lacks: "process.cpuUsage",
    verdict: "invalid"
  }),
  ids("[process.pdi.length, n++]", { verdict: "invalid" }),
  ...[
    "console.eror()",
    "crypto.randomUuid()",
    "performance.nwo()",
    "process.stdout.wirte()",
    "import.meta.utl.at(0)"
  ].map((typo) => ids(typo, { verdict: "invalid" })),
  ids("crypto.randomUuid()", { before: 'import crypto from "node:crypto"', verdict: "invalid" }),
  ids("randomUuid()", { before: 'import { randomUuid } from "node:crypto"', ...stopped }),
  after('import { Node as Other } from "./maelstrom.js"', stopped),
  after('import "node:crypt"', stopped),
  after('if (process.getBuiltinModule("crypt") || console.eror) throw 1'),

  after(
    'if ([typeof window, typeof self, typeof postMessage, typeof module].some((type) => type !== "undefined")) throw 1'
  ),
  after("if (process.stdout.isTTY || process.send || !import.meta.url.endsWith(process.argv[1])) throw 1"),
  after("if (require.main !== module || module.parent || this !== exports) throw 1", commonJs),
  after('process.on("uncaughtException", () => {}).on("SIGINT", () => {})\nsetTimeout(() => typo, 100)'),
  after('import { promisify } from "util"\npromisify(setTimeout)', { lacks: "util.promisify" }),
  after('import { Readable } from "stream"\nnew (class extends Readable {})()', { lacks: "stream.Readable" }),
  after('import { EventEmitter } from "events"', { lacks: "events" }),
  after('performance.mark("start")', { lacks: "performance.mark" }),
  after("new console.Console(process.stderr)", { lacks: "console.Console" }),
  after("location.href", stopped),
  after("module.exports = {}", stopped),
  after("new (class { constructor() { undeclared = 1 } })()", { ...commonJs, ...stopped }),

  reading(onData),
  reading(onData, { print: 'process.stdout.write(new TextEncoder().encode(line + "\\n"))' }),
  reading(onData, { print: 'await new Promise((done) => process.stdout.write("", done)); console.log(line)' }),
  reading('process.stdin.on("data", (chunk) => take(new TextDecoder().decode(chunk)))'),
  reading('process.stdin.setEncoding("utf8").on("data", (chunk) => take(chunk.concat("")))'),
  reading('process.stdin.on("data", (chunk) => take(chunk.concat("")))', stopped),
  reading('process.stdin.on("data", (chunk) => chunk.readUInt8(0) && take(chunk))', { lacks: "Buffer.readUInt8" }),
  reading('process.stdin.on("readable", () => take(process.stdin.read() ?? ""))', {
    lacks: "The event readable of process.stdin"
  }),
  reading(`${onData}.pause().resume()`, { lacks: "process.stdin.pause" })
]
