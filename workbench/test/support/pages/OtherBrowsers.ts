/**
 * A tab in the Firefox or the WebKitGTK of this machine, with a new profile.
 *
 * Playwright supports only its own builds of these browsers, and Debian has no geckodriver for Selenium. So the few
 * commands that tests need are sent directly: by WebDriver BiDi to Firefox, and by WebDriver to WebKit's own driver.
 */
import { Deferred, Effect, FileSystem, Schedule, Stream } from "effect"
import { ChildProcess } from "effect/process"
import { once } from "node:events"
import { join } from "node:path"
import * as Ports from "../../../testbed/Ports.ts"
import { onPath } from "./Browser.ts"

// Ubuntu has no package of Firefox ESR.
const firefoxPath = onPath("firefox-esr", "firefox")

const openFirefox = Effect.gen(function* () {
  const fs = yield* FileSystem.FileSystem
  const profile = yield* fs.makeTempDirectoryScoped()
  // Otherwise Firefox contacts Mozilla's servers.
  yield* fs.writeFileString(join(profile, "user.js"), 'user_pref("network.dns.disabled", true);\n')
  const flags = ["--headless", "--no-remote", "--profile", profile, "--remote-debugging-port", "0"]
  const address = yield* start(firefoxPath!, flags, profile, /ws:\/\/\S+/)
  const socket = yield* Effect.acquireRelease(
    Effect.sync(() => new WebSocket(`${address}/session`)),
    (socket) => Effect.sync(() => socket.close())
  )
  yield* Effect.promise(() => once(socket, "open"))
  // Without a subscription to events, the next message is the answer.
  const ask = (method: string, params: object) =>
    Effect.promise(async () => {
      socket.send(JSON.stringify({ id: 0, method, params }))
      const [{ data }] = await once(socket, "message")
      return JSON.parse(data).result ?? Promise.reject(new Error(data))
    })
  yield* ask("session.new", { capabilities: {} })
  const { context } = yield* ask("browsingContext.create", { type: "tab" })
  return {
    goTo: (url: string) => ask("browsingContext.navigate", { context, url, wait: "complete" }),
    evaluate: (expression: string) =>
      Effect.map(
        ask("script.evaluate", { expression, target: { context }, awaitPromise: false }),
        (answer) => answer.result.value
      )
  }
})

const openWebKit = Effect.gen(function* () {
  const home = yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped()
  // WebKitGTK has no headless mode.
  const display = yield* start("Xvfb", ["-displayfd", "1", "-nolisten", "tcp"], home, /^\d+$/)
  const [port] = yield* Ports.reserve(1)
  const env = { DISPLAY: `:${display}`, HOME: home, PATH: process.env["PATH"], WEBKIT_DISABLE_COMPOSITING_MODE: "1" }
  yield* ChildProcess.make("WebKitWebDriver", [`--port=${port}`], { env, stdout: "ignore", stderr: "ignore" })
  const server = `http://127.0.0.1:${port}`
  yield* Effect.retry(
    Effect.tryPromise(() => fetch(`${server}/status`)),
    { schedule: Schedule.spaced("100 millis"), times: 600 }
  )
  const ask = (path: string, body: object) =>
    Effect.promise(async () => {
      const answer = await fetch(`${server}${path}`, { method: "POST", body: JSON.stringify(body) })
      const text = await answer.text()
      return answer.ok ? JSON.parse(text).value : Promise.reject(new Error(text))
    })
  const { sessionId } = yield* ask("/session", { capabilities: {} })
  return {
    goTo: (url: string) => ask(`/session/${sessionId}/url`, { url }),
    evaluate: (expression: string) =>
      ask(`/session/${sessionId}/execute/sync`, { script: `return ${expression}`, args: [] })
  }
})

export const firefox = { name: "Firefox", isMissing: firefoxPath === undefined, open: openFirefox }

export const webKit = { name: "WebKitGTK", isMissing: !onPath("WebKitWebDriver") || !onPath("Xvfb"), open: openWebKit }

/** Runs a program until the scope ends. Returns the address that the program prints, which `pattern` matches. */
const start = Effect.fnUntraced(function* (program: string, args: Array<string>, home: string, pattern: RegExp) {
  const child = yield* ChildProcess.make(program, args, { env: { HOME: home }, extendEnv: true })
  const address = yield* Deferred.make<string>()
  // The output is read to its end, since a full pipe would block the program.
  yield* Stream.splitLines(Stream.decodeText(child.all)).pipe(
    Stream.runForEach((line) => (pattern.test(line) ? Deferred.succeed(address, pattern.exec(line)![0]) : Effect.void)),
    Effect.andThen(Deferred.die(address, `${program} has ended`)),
    Effect.forkScoped
  )
  return yield* Deferred.await(address)
})
