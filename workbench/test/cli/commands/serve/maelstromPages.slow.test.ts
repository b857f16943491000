import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, FileSystem, Layer } from "effect"
import { dirname } from "node:path"
import { pathToFileURL } from "node:url"
import { Bundle } from "../../../support/cli/Bundle.ts"
import { makeRun } from "../../../support/cli/commands/serve/maelstromRun.ts"
import { serve } from "../../../support/cli/commands/serve/serve.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"
import * as Process from "../../../support/cli/Process.ts"
import { browserPath, open } from "../../../support/pages/Browser.ts"

const services = Layer.merge(Bundle.layer, NodeServices.layer)

const act = <A>(action: () => Promise<A>) => Effect.promise(action)

const verdict = /^\W*valid\s+Challenge 3d\s+Program tree/

describe.skipIf(browserPath === undefined)("a store of Maelstrom", () => {
  it.live("gives glomers open a page of its latest run, which it passes to the browser", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const store = dirname(dirname(yield* makeRun))
      const programs = yield* temporaryDirectory
      for (const name of ["xdg-open", "open"]) {
        const script = `#!/bin/sh\nprintf %s "$1" > '${programs}/opened'\n`
        yield* fileSystem.writeFileString(`${programs}/${name}`, script, { mode: 0o755 })
      }
      const { code, stderr } = yield* Process.run(["open", `${store}/latest`], { PATH: programs })
      assert.deepStrictEqual([code, stderr], [0, ""])

      const { complaints, page } = yield* open(
        pathToFileURL(yield* fileSystem.readFileString(`${programs}/opened`)).href
      )
      assert.match(yield* act(() => page.locator(".settings").innerText()), verdict)
      assert.deepStrictEqual(complaints, [])
    }).pipe(Effect.scoped, Effect.provide(services))
  )

  it.live("has each run once in the list of glomers serve, with its report", () =>
    Effect.gen(function* () {
      const { url } = yield* serve(dirname(dirname(yield* makeRun)))
      const { complaints, page } = yield* open(url, url)
      const rows = page.locator(".runs tbody tr")
      assert.match(yield* act(() => rows.innerText()), /3d tree\s+✓ valid\s+partition\s+5\s+3\.76/)
      assert.strictEqual(yield* act(() => rows.count()), 1)

      yield* act(() => page.getByRole("link", { name: "3d tree" }).click())
      assert.match(yield* act(() => page.frameLocator("iframe").locator(".settings").innerText()), verdict)
      yield* act(() => page.getByText("Run again with").click())
      yield* act(() => page.getByText("does not say how it was run").waitFor())
      assert.deepStrictEqual(complaints, [])
    }).pipe(Effect.scoped, Effect.provide(services))
  )
})
