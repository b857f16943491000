/** The command that the workshop shows repeats the run that it shows, and its form runs the test that was typed. */
// oxlint-disable no-await-in-loop -- A learner takes one step after another.
import { assert, describe, layer } from "@effect/vitest"
import { Effect } from "effect"
import { readFileSync } from "node:fs"
import { type Learner, learner, linkTo, story } from "../../../support/pages/apps/workshop/learner.ts"
import { nodeWith } from "../../../support/pages/apps/workshop/mistakes.ts"
import { inTerminal } from "../../../support/pages/apps/workshop/terminal.ts"
import { browserPath } from "../../../support/pages/Browser.ts"
import { fixture, nodeOf } from "../../../support/pages/programs.ts"
import { siteInBrowser } from "../../../support/pages/Site.ts"

/** Runs a program in the page, saves it, and runs the page's command. With `last`, the page shows that text first. */
const onBothRoutes = Effect.fnUntraced(function* (hash: string, program: string, last?: string) {
  const { go, run, save, see, textOf, verdict, write } = yield* learner
  const { command, file, ...page } = yield* Effect.promise(async () => {
    await go(hash)
    await write(program)
    await run()
    await (last === undefined ? undefined : see(last))
    const said = { headline: await verdict(), reason: await textOf(".reason"), form: await textOf(".command") }
    return { ...said, command: said.form.replace(/^(npx )?/, "npx "), file: await save() }
  })
  const terminal = yield* inTerminal(command, ...file)
  return { page, terminal, command, beside: Effect.promise(() => textOf(".terminal code")) }
})

const idsFrom = (id: string) => nodeWith(`let n = 0\nnode.on("generate", () => ({ id: ${id} }))`)

/** A node of broadcast whose line 4 tells a peer. */
const telling = (line: string) =>
  nodeWith(`async function tell(peer) {
  ${line}
}
const seen = []
node.on("topology", () => ({}))
node.on("read", () => ({ messages: seen }))
node.on("broadcast", (src, { message }) => {
  seen.push(message)
  for (const peer of node.ids) tell(peer)
})`)

const submit = async ({ page }: Learner, flags: string) => {
  await page.locator("#test").evaluate((details: HTMLDetailsElement) => (details.open = true))
  await page.getByLabel("Other flags").fill(flags)
  await page.getByRole("button", { name: "Run it" }).last().click()
}

describe.skipIf(browserPath === undefined)("the workshop's command", () => {
  layer(siteInBrowser, { excludeTestServices: true, timeout: "5 minutes" })((it) => {
    it.effect(
      "finds the duplicate that the page has found among random ids, and stands beside the button that saves",
      () =>
        Effect.gen(function* () {
          const { beside, command, page, terminal } = yield* onBothRoutes(
            "2",
            idsFrom("7e6 + Math.floor(Math.random() * 2000)")
          )
          const [id] = /\b700\d{4}\b/.exec(page.reason)!
          assert.strictEqual(terminal.code, 1)
          assert.match(terminal.output, new RegExp(`\\b${id}\\b`))
          assert.strictEqual(yield* beside, command)
        }).pipe(Effect.scoped)
    )

    it.effect.each([
      { id: "2", program: idsFrom('node.id + "-" + (n++ % 2000)'), said: /duplicate/ },
      { id: "3a", program: `${nodeOf("remember")}\nif (Math.random() < 0.3) setTimeout(() => seen.clear(), 15_000)` }
    ])("is that of the official test that a program of $id has failed", ({ id, program, said = /lost/ }) =>
      Effect.gen(function* () {
        const { beside, command, terminal } = yield* onBothRoutes(id, program, "fails one of the 20 official tests")
        assert.strictEqual(terminal.code, 1)
        assert.match(terminal.output, said)
        assert.strictEqual(yield* beside, command)
      }).pipe(Effect.scoped)
    )

    it.effect.each([
      { hash: "3c", program: fixture("floods-once"), code: 1 },
      { hash: "3c&strict=false&time-limit=2", program: nodeOf("gossip").replace('.mjs"', '.mjs";'), code: 0 },
      { hash: "3b&interventions=0+cut+n1+n2&time-limit=2", program: nodeOf("flood"), code: 1 }
    ])("gives the page's verdict for $hash", ({ code, hash, program }) =>
      Effect.gen(function* () {
        const { page, terminal } = yield* onBothRoutes(hash, program)
        assert.strictEqual(page.reason.includes("The checker agrees"), code === 0)
        assert.strictEqual(terminal.code, code, terminal.output)
      }).pipe(Effect.scoped)
    )

    it.effect(
      "names the exception and the line of every broadcast under a partition, as the page does, and no longer test",
      () =>
        Effect.gen(function* () {
          const program = nodeOf("remember").replace("seen.add(", "sen.add(")
          const { page, terminal } = yield* onBothRoutes("3c&interventions=0+cut+n0+n1&time-limit=2", program)
          assert.match(page.reason, /^In line \d+: ReferenceError: sen is not defined$/)
          assert.match(terminal.output, /each got error 13, for instance with ReferenceError: sen is not defined/)
          const line = /\d+/.exec(page.reason)![0]
          assert.include(terminal.output, `node.mjs:${line}: ReferenceError: sen is not defined`)
          assert.notInclude(terminal.output, "longer test")
        }).pipe(Effect.scoped)
    )

    it.effect("passes the first program of 5c, and the page says that its limit is the workshop's own", () =>
      Effect.gen(function* () {
        const { page, terminal } = yield* onBothRoutes("5c", nodeOf("log-keeper"))
        assert.strictEqual(page.headline, "Too many messages.")
        assert.match(page.reason, /limit of 0\.4 .* is the workshop’s own\. .* a terminal does not check it/)
        assert.strictEqual(terminal.code, 0)
      }).pipe(Effect.scoped)
    )

    it.effect("names an opened binary file, which is left behind with its challenge", () =>
      Effect.gen(function* () {
        const { go, page, run, textOf, verdict } = yield* learner
        const file = "workbench/test/fixtures/guests/echo.wasm"
        const command = yield* Effect.promise(async () => {
          await go("1")
          await page.locator("input[type=file]").setInputFiles(file)
          assert.strictEqual(await verdict(), "Every word came back.")
          const command = await textOf(".command")
          await go("2")
          assert.notInclude(await textOf(".write"), "echo.wasm")
          assert.strictEqual(await run(), "One id, given out twice.")
          return command
        })
        assert.strictEqual((yield* inTerminal(command, "echo.wasm", readFileSync(file))).code, 0)
      }).pipe(Effect.scoped)
    )

    it.effect(
      "keeps the log of a program that is stopped, and names the error that it keeps catching",
      story(async ({ go, run, textOf, write }) => {
        await go("3b&time-limit=1")
        const reasonFor = async (retry: string) => {
          await write(telling(retry))
          await run()
          return textOf(".reason")
        }
        const typo = /^(On n\d, |In )line 4: ReferenceError: nod is not defined\. Your program catches this error again/
        const logging = 'catch (error) { console.error("retry", error.message) }'
        assert.match(await reasonFor(`while (true) try { return await nod.call(peer, {}) } ${logging}`), typo)
        assert.match(await textOf(".log pre"), /^n\d: retry nod is not defined\n[^]*… \d+ more …/)

        assert.match(await reasonFor('for (let i = 0; ; i++) console.error("round", i)'), /line 4: This loop never/)
        assert.match(await textOf(".log pre"), /^n\d: round 0\n/)

        const recursive = await reasonFor("try { await nod.call(peer, {}) } catch (e) { tell(peer) }")
        assert.match(recursive, typo)
        assert.notInclude(recursive, "The loop in")
        assert.match(
          await reasonFor("try { await node.cal(peer, {}) } catch (e) { tell(peer) }"),
          /line 4: TypeError: node\.cal is not a function\. Your program catches/
        )
        // This program waits between its retries, so it gets a verdict.
        const waiting = "Promise.resolve().then(() => nod.call(peer, {})).catch(() => setTimeout(tell, 500, peer))"
        assert.match(await reasonFor(waiting), typo)
      })
    )

    it.effect(
      "marks a verdict as old while the editor has another program",
      story(async ({ go, page, run, textOf, write }) => {
        await go("1")
        await write(nodeOf("echo"))
        await run()
        const counts = () => Promise.all([".outdated", ".next a.main"].map((each) => page.locator(each).count()))
        assert.deepStrictEqual(await counts(), [0, 1])
        await write("garbage(((")
        assert.match(await textOf(".outdated"), /^This result is old\./)
        assert.deepStrictEqual(await counts(), [1, 0])
        await write(nodeOf("echo"))
        await page.locator(".outdated").waitFor({ state: "detached" })
        assert.deepStrictEqual(await counts(), [0, 1])
      })
    )

    it.effect.each([
      { id: "2", program: idsFrom('node.id + "-" + (n++ % 1000)'), last: "fails one of the 20 official tests" },
      { id: "3c", program: nodeOf("flood"), last: "Change the smallest run" }
    ])("makes a link of $id that shows and repeats its author's headline", ({ id, last, program }) =>
      Effect.gen(function* () {
        const [author, reader] = [yield* learner, yield* learner]
        yield* Effect.promise(async () => {
          await author.go(id)
          await author.write(program)
          await author.run()
          await author.see(last)
          const headline = await author.verdict()
          await author.more("Make a link")
          await author.page.waitForURL(/code=/)
          await reader.go(new URL(author.page.url()).hash.slice(1))
          await reader.see("This is how it ended for the author")
          assert.strictEqual(await reader.textOf("h2"), headline)
          assert.strictEqual(await reader.run(), headline)
        })
      }).pipe(Effect.scoped)
    )

    it.effect(
      "names the field whose value it refuses",
      story(async (tab) => {
        await tab.go("3a")
        await tab.page.locator("#test summary").click()
        await tab.page.getByLabel("Nodes", { exact: true }).fill("1,5")
        await submit(tab, "")
        await tab.see(/^In the field “Nodes”: .*--node-count/)
      })
    )

    it.effect(
      "runs no test for other flags that the command line refuses, and blames no program",
      story(async (tab) => {
        await tab.go("3a")
        await tab.write(nodeOf("remember"))
        for (const [flags, refusal] of [
          ["-loss 0.5", "there is no flag -loss, did you mean --loss?"],
          ["loss 0.5", "expected one challenge, got: 3a, loss, 0.5"],
          ["--nemesis partition crash", "expected one challenge, got: 3a, crash"],
          ["--strict yes", "expected one challenge, got: 3a, yes"],
          ["--loss 2", "a probability from 0 to 1"]
        ] as const) {
          await submit(tab, flags)
          await tab.page.locator(".reason", { hasText: new RegExp(`${RegExp.escape(refusal)}|agrees`) }).waitFor()
          assert.strictEqual(await tab.verdict(), "This test cannot run.", flags)
          assert.strictEqual(await tab.page.getByLabel("Other flags").inputValue(), flags)
        }
        await submit(tab, "-w kafka")
        await tab.see(/node\.on\("(send|poll|list_committed_offsets)", …\) is missing/)

        const file = { name: "results.json", mimeType: "application/json", buffer: Buffer.from("[]") }
        await tab.page.locator("input[type=file]").setInputFiles(file)
        await tab.see("this is no results.json of a run")
        assert.strictEqual(await tab.verdict(), "This file cannot be opened.")
      })
    )

    it.effect(
      "refuses a program that is not in UTF-8, and keeps the learner's own",
      story(async (tab) => {
        await tab.go("1")
        const before = await tab.shown()
        for (const [name, buffer] of [
          ["latin.mjs", Buffer.from("// café", "latin1")],
          ["wide.js", Buffer.from("\ufeff// café", "utf16le")],
          ["results.json", Buffer.from("\ufeff{}", "utf16le")]
        ] as const) {
          await tab.page.locator("input[type=file]").setInputFiles({ name, mimeType: "text/plain", buffer })
          await tab.see(`${name} is not valid UTF-8: save it as UTF-8`)
          assert.strictEqual(await tab.shown(), before)
        }
      })
    )

    it.effect(
      "takes neither a link's program nor its flags to another challenge of the form",
      story(async (tab) => {
        await tab.go(`${linkTo("3c", "// Theirs.")}&seed=7&loss=0.1`)
        await tab.page.getByText("How it is tested").click()
        await tab.page.getByRole("combobox", { name: "Challenge" }).selectOption("2")
        await tab.page.getByRole("button", { name: "Run it" }).click()
        await tab.verdict()
        assert.strictEqual(new URL(tab.page.url()).hash, "#2")
        assert.strictEqual(await tab.shown(), nodeOf("count"))
        assert.strictEqual(await tab.verdict(), "One id, given out twice.")
      })
    )
  })
})
