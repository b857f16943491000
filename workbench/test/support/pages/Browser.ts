/** A page in the browser of this machine, which is driven as a person would; tests download none. */
import { Context, Effect, Layer } from "effect"
import { existsSync } from "node:fs"
import { delimiter, join } from "node:path"
import { chromium } from "playwright-core"

/** The path of the first program on the PATH that has one of these names. */
export const onPath = (...names: ReadonlyArray<string>) =>
  (process.env["PATH"] ?? "")
    .split(delimiter)
    .flatMap((folder) => names.map((name) => join(folder, name)))
    .find((file) => existsSync(file))

/** The path of the browser. Undefined if none is installed, which is reported once. */
export const browserPath = onPath("chromium", "chromium-browser", "google-chrome")

if (browserPath === undefined) {
  process.stderr.write("There is no Chromium here: no page was looked at.\n")
}

const disabledFeatures = [
  // Even without a screen, Chromium renders its toolbar and address bar for each page, which takes seconds of CPU.
  "InitialWebUI,PreloadTopChromeWebUI,SpareRendererForSitePerProcess,WebUIOmniboxAimPopup,WebUIOmniboxPopup",
  // This list replaces Playwright's, so it repeats the features that disturb automation or use the network.
  "AvoidCorsURLLoaderRestartOnRedirect,AvoidUnnecessaryBeforeUnloadCheckSync,DestroyProfileOnBrowserClose",
  "AimEnabled,HttpsFirstBalancedModeAutoEnable,HttpsUpgrades,LensOverlay,MediaRouter,NetworkTimeServiceQuerying",
  "OptimizationHints,PaintHolding,PreconnectToSearch,ThirdPartyStoragePartitioning"
]

const launch = Effect.acquireRelease(
  Effect.promise(() =>
    chromium.launch({
      executablePath: browserPath!,
      // Chromium has no sandbox for root.
      args: [`--disable-features=${disabledFeatures.join()}`, ...(process.getuid?.() === 0 ? ["--no-sandbox"] : [])]
    })
  ),
  (browser) => Effect.promise(() => browser.close())
)

/** Gives a test its browser, which by default is a new one. */
const BrowserOfTest = Context.Reference("workbench/test/pages/BrowserOfTest", { defaultValue: () => launch })

/** One browser for a group of tests. They share no storage, and each test's pages are closed when it ends. */
export const sharedBrowser = Layer.effect(
  BrowserOfTest,
  Effect.map(launch, (browser) =>
    Effect.acquireRelease(Effect.succeed(browser), () =>
      Effect.promise(() => Promise.all(browser.contexts().map((context) => context.close())))
    )
  )
)

/** Opens a page. `complaints` are the errors in its console, and its requests to any address other than `server`. */
export const open = Effect.fnUntraced(function* (url: string, server?: string) {
  const browser = yield* Effect.flatten(BrowserOfTest)
  const page = yield* Effect.promise(() => browser.newPage({ viewport: { width: 1200, height: 900 } }))
  // Only ends a wait that hangs: on a busy machine, a run in the page takes more than the default of 30 s.
  page.setDefaultTimeout(300_000)
  const complaints: Array<string> = []
  page.on("console", (message) => complaints.push(message.text()))
  page.on("pageerror", ({ message }) => complaints.push(message))
  page.on("request", (request) => {
    const url = request.url()
    if (!/^(file|data|blob):/.test(url) && (server === undefined || !url.startsWith(`${server}/`))) {
      complaints.push(url)
    }
  })
  yield* Effect.promise(() => page.goto(url))
  return { page, complaints }
})
