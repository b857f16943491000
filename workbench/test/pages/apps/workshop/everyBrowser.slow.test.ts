/** The workshop in each engine, because their errors and stack traces differ. WebKitGTK stands in for Safari. */
import { assert, describe, layer } from "@effect/vitest"
import { Context, Effect, Layer, Schedule } from "effect"
import { linkTo } from "../../../support/pages/apps/workshop/learner.ts"
import {
  echo,
  endlessLoops,
  handlerWith,
  nodeWith,
  syntaxErrors,
  thrownValues,
  typoWithRetries
} from "../../../support/pages/apps/workshop/mistakes.ts"
import { partsOfNode } from "../../../support/pages/apps/workshop/partsOfNode.ts"
import { inTerminal } from "../../../support/pages/apps/workshop/terminal.ts"
import { browserPath, open as openInChromium } from "../../../support/pages/Browser.ts"
import { firefox, webKit } from "../../../support/pages/OtherBrowsers.ts"
import { nodeOf } from "../../../support/pages/programs.ts"
import { builtSite, Site } from "../../../support/pages/Site.ts"

class Tab extends Context.Service<Tab, Effect.Success<typeof webKit.open>>()("workbench/test/pages/Tab") {}

const chromium = {
  name: "Chromium",
  isMissing: browserPath === undefined,
  open: Effect.map(openInChromium("about:blank"), ({ page }) => ({
    goTo: (url: string) => Effect.promise(() => page.goto(url)),
    evaluate: (expression: string) => Effect.promise(() => page.evaluate(expression))
  }))
}

/** Waits for an element whose text matches `pattern`, and returns that text. */
const textOf = Effect.fnUntraced(function* (selector: string, pattern = /\S/) {
  const { evaluate } = yield* Tab
  const text: string = yield* Effect.repeat(
    evaluate(`document.querySelector("${selector}")?.textContent.trim() ?? ""`),
    {
      until: (text) => pattern.test(text),
      schedule: Schedule.spaced("200 millis")
    }
  ).pipe(Effect.timeout("2 minutes"))
  return text
})

/** Runs a program from a link, and returns the reason for the verdict. */
const run = Effect.fnUntraced(function* (challenge: string, program: string) {
  const { evaluate, goTo } = yield* Tab
  yield* goTo("about:blank")
  yield* goTo(`file://${yield* Site}/workshop.html#${linkTo(challenge, program)}`)
  yield* textOf(".cm-content")
  yield* evaluate('document.querySelector("#run").click()')
  yield* textOf("h2", /^(?!.*(Running|yet))/)
  return yield* textOf(".reason")
})

/** The name and the text of the file that the page saves. These drivers cannot read a download from the disk. */
const saved = Effect.gen(function* () {
  yield* (yield* Tab).evaluate(`void (HTMLAnchorElement.prototype.click = async function () {
    const text = await (await fetch(this.href)).text()
    document.body.append(Object.assign(document.createElement("samp"), { textContent: JSON.stringify([this.download, text]) }))
  }, document.querySelector(".more button").click())`)
  return JSON.parse(yield* textOf("samp")) as [string, string]
})

const typo = /line 4: ReferenceError: .*bdy/

const missing = 'class Missing extends Error { name = "Missing" }'

const refusedCall = 'node.call("lin-kv", { type: "read", key: "none" })'

const loggedCall = `${refusedCall}.catch(console.error)`

const mistakes = [
  ["a typo in a handler", nodeWith('node.on("echo", (src, body) => {\n  return { echo: bdy.echo }\n})'), typo],
  ["a typo at the top level", nodeWith(`${echo}\nbdy.echo`), typo],
  ["a typo in a timer", nodeWith(`${echo}\nsetTimeout(() => bdy.echo, 100)`), typo],
  ["a typo in a promise", nodeWith(`${echo}\nPromise.resolve().then(() => bdy.echo)`), typo],
  [
    "a typo in a timer after a logged error of node.call",
    nodeWith(`${echo}\nsetTimeout(() => bdy.echo, 2000)\nsetTimeout(() => { ${loggedCall} }, 1000)`),
    typo
  ],
  [
    "an error of node.call that nothing catches",
    nodeWith(`${echo}\nsetTimeout(() => { ${refusedCall} }, 1000)`),
    /line 4: Error: key does not exist\. Nothing catches/
  ],
  [
    "an error with a name of its own",
    nodeWith(`${missing}\nnode.on("echo", () => { throw new Missing("no echo") })`),
    /line 4: Missing: no echo/
  ],
  ["a syntax error", nodeWith(`// console.log("hello")\nconst = 1\n${echo}`), /line 4: SyntaxError/],
  ["a missing node.run()", nodeWith(echo).replace("node.run()", ""), /node\.run\(\) is missing/],
  [
    "the second of two prints, which is the one that runs",
    handlerWith('if (echo === 1) console.log("one")\nconsole.debug("two")\necho += ""'),
    /^On n0, line 5: console\.log .*console\.debug/
  ],
  ["a message without a body", handlerWith('echo += ""\nnode.send("n0", 5)'), /^On n0, line 5: node\.send takes/],
  [
    "an import of a module that browsers lack",
    nodeWith(`${echo}\nimport fs from "node:fs"`),
    /^On n0, line 4: .*node:fs/
  ],
  [
    "a part of Node that the program uses in a promise, and that browsers lack",
    nodeWith(`${echo}\nsetTimeout(async () => void process.memoryUsage(), 100)`),
    /^On n0, line 4: Error: process\.memoryUsage is not in the browser/
  ],
  [
    "a listener for rejected promises, which browsers lack",
    nodeWith(`${echo}\nprocess.on("unhandledRejection", () => {})\nsetTimeout(async () => bdy.echo, 100)`),
    /The event unhandledRejection of process.* is not in the browser/
  ],
  [
    "an empty answer",
    nodeWith('node.on("echo", (src, body) => ({ echo: body.ech }))'),
    /echo is missing[^]*The answer to “echo” is empty/
  ],
  ...syntaxErrors,
  ...endlessLoops,
  ...thrownValues
] as const

for (const { isMissing, name, open } of [chromium, firefox, webKit]) {
  describe.skipIf(isMissing)(`the workshop in ${name}`, () => {
    const services = Layer.provideMerge(Layer.effect(Tab, open), builtSite)
    layer(services, { excludeTestServices: true, timeout: "5 minutes" })((it) => {
      it.effect("accepts a solution", () =>
        Effect.map(run("2", nodeOf("count-with-name")), (reason) => assert.include(reason, "The checker agrees: "))
      )

      it.effect.each(mistakes)("explains %s", ([, program, advice]) =>
        Effect.map(run("1", program), (reason) => assert.match(reason, advice))
      )

      it.effect.each(partsOfNode.filter(({ name }) => /global|typeof|btoa|uncaught/.test(name)))(
        "has the verdict of the command line for $name",
        ({ challenge, code, lacks, verdict }) =>
          Effect.map(run(challenge, code), (reason) => {
            const said = /(?<=Error: ).*(?= is not in the browser)|The checker agrees|Error/.exec(reason)?.[0]
            assert.strictEqual(said, lacks ?? (verdict === "valid" ? "The checker agrees" : undefined), reason)
          })
      )

      it.effect.each(["Temporal", "DisposableStack"])("has the global %s, or names it", (global) =>
        Effect.gen(function* () {
          const has = yield* (yield* Tab).evaluate(`"${global}" in globalThis`)
          const reason = yield* run("1", handlerWith(`void (${global}.Now ?? new ${global}())`))
          assert.match(reason, has ? /The checker agrees/ : new RegExp(`Error: ${global}\\S* is not in the browser`))
        })
      )

      it.effect("names a member that a second node cannot define again, in every run", () =>
        Effect.gen(function* () {
          const define = 'Object.defineProperty(Array.prototype, "last", { get() { return this.at(-1) } })'
          const said = /A separate Array\.prototype\.last for each node is not in the browser/
          assert.match(yield* run("2", `${define}\n${nodeOf("count-with-name")}`), said)
          yield* (yield* Tab).evaluate('document.querySelector("#run").click()')
          assert.match(yield* textOf(".reason", /Error/), said)
        })
      )

      it.effect("shows an exception before the flood of retries that it causes", () =>
        Effect.gen(function* () {
          assert.match(yield* run("3c", typoWithRetries()), /^(On n\d, |In )line 12: ReferenceError: .*remembr/)
          assert.include(yield* textOf(".log pre"), "remembr")
        })
      )

      it.effect("logs values as Node prints them", () =>
        Effect.gen(function* () {
          const values = 'new Set([1, 2]), new Map([["a", { b: [1n] }]]), undefined, NaN, -0'
          yield* run("1", nodeWith(`${echo}\nconsole.error("%s:", "all", ${values})`))
          assert.strictEqual(
            yield* textOf(".log pre"),
            "n0: all: Set(2) { 1, 2 } Map(1) { 'a' => { b: [ 1n ] } } undefined NaN -0"
          )
        })
      )

      it.effect.each([
        { name: "count-with-name", code: 0 },
        { name: "count", code: 1 }
      ])("saves $name in a file that gets the page's verdict from the page's command", ({ code, name }) =>
        Effect.gen(function* () {
          const reason = yield* run("2", nodeOf(name).replace('"./maelstrom.mjs"', "'./maelstrom.mjs'; // Mine."))
          assert.strictEqual(reason.includes("The checker agrees"), code === 0)
          const file = yield* saved
          const terminal = yield* inTerminal((yield* textOf(".command")).replace(/^(npx )?/, "npx "), ...file)
          assert.strictEqual(terminal.code, code, terminal.output)
        })
      )

      it.effect("does not blame an error of node.call that the program has caught and logged", () =>
        Effect.gen(function* () {
          yield* run("4", nodeOf("shared-total").replace("catch {", "catch (error) {\n    console.error(error)"))
          assert.include(
            yield* textOf(".reason .question"),
            "What keeps two writes from building on the same old value?"
          )
        })
      )

      it.effect("names the line of a misspelt request to a store, whose error the program has logged", () =>
        Effect.gen(function* () {
          const logging = nodeOf("shared-total").replace("catch {", "catch (error) {\n    console.error(error)")
          yield* run("4", logging.replace('type: "read"', 'type: "raed"'))
          assert.include(yield* textOf(".reason .question"), "In line 8: Error: seq-kv knows no raed")
        })
      )

      it.effect("marks the line that sent the message of a step", () =>
        Effect.gen(function* () {
          yield* run("3c", nodeOf("flood"))
          assert.include(yield* textOf(".cm-sent"), "node.send(to, ")
        })
      )
    })
  })
}
