/** The workshop in the engines whose errors differ from those of Chromium. WebKitGTK stands in for Safari. */
import { assert, describe, layer } from "@effect/vitest"
import { Context, Effect, Layer, Schedule } from "effect"
import { deflateSync } from "node:zlib"
import { firefox, webKit } from "../../../support/pages/OtherBrowsers.ts"
import { nodeOf } from "../../../support/pages/programs.ts"
import { builtSite, Site } from "../../../support/pages/Site.ts"

class Tab extends Context.Service<Tab, Effect.Success<typeof webKit.open>>()("workbench/test/pages/Tab") {}

/** Waits for an element whose text matches `pattern`, and returns that text. */
const textOf = Effect.fnUntraced(function* (selector: string, pattern = /\S/) {
  const { evaluate } = yield* Tab
  const text: string = yield* Effect.repeat(evaluate(`document.querySelector("${selector}")?.innerText ?? ""`), {
    until: (text) => pattern.test(text),
    schedule: Schedule.spaced("200 millis")
  }).pipe(Effect.timeout("2 minutes"))
  return text
})

/** Runs a program from a link, and returns the reason for the verdict. */
const run = Effect.fnUntraced(function* (challenge: string, program: string) {
  const { evaluate, goTo } = yield* Tab
  yield* goTo("about:blank")
  yield* goTo(`file://${yield* Site}/workshop.html#${challenge}&code=${deflateSync(program).toString("base64url")}`)
  yield* textOf(".cm-content")
  yield* evaluate('document.querySelector("#run").click()')
  yield* textOf("h2", /^(?!.*(Running|yet))/)
  return yield* textOf(".reason")
})

/** A program whose own lines begin with line 3. */
const nodeWith = (lines: string) =>
  `import { Node } from "./maelstrom.mjs"\nconst node = new Node()\n${lines}\nnode.run()`

const echo = 'node.on("echo", (src, body) => ({ echo: body.echo }))'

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
  ["a missing node.run()", nodeWith(echo).replace("node.run()", ""), /node\.run\(\) is missing/]
] as const

for (const { isMissing, name, open } of [firefox, webKit]) {
  describe.skipIf(isMissing)(`the workshop in ${name}`, () => {
    const services = Layer.provideMerge(Layer.effect(Tab, open), builtSite)
    layer(services, { excludeTestServices: true, timeout: "5 minutes" })((it) => {
      it.effect("accepts a solution", () =>
        Effect.map(run("2", nodeOf("count-with-name")), (reason) => assert.include(reason, "The checker agrees: "))
      )

      it.effect.each(mistakes)("explains %s", ([, program, advice]) =>
        Effect.map(run("1", program), (reason) => assert.match(reason, advice))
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
