/** The API reference, as `npm run docs` writes it. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, layer } from "@effect/vitest"
import { Context, Effect, FileSystem, Layer, Record } from "effect"
import { globSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { ending, run } from "../support/Sources.ts"
import * as Packed from "../support/exports/Packed.ts"

/** The HTML of each page, by its path. */
class Pages extends Context.Service<Pages, Record<string, string>>()("Pages") {
  static readonly layer = Layer.effect(
    Pages,
    Effect.gen(function* () {
      const out = join(yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped(), "api")
      const tools = yield* Packed.inspectors
      yield* run(".", `${tools}/node_modules/.bin/typedoc`, "--options", `${tools}/typedoc.json`, "--out", out)
      const paths = globSync("**/*.html", { cwd: out })
      return Record.fromIterableWith(paths, (path) => [path, readFileSync(join(out, path), "utf8")])
    })
  ).pipe(Layer.provide(NodeServices.layer))
}

const members: Record<string, ReadonlyArray<string>> = {
  "glomers.LinKv": ["collection"],
  "glomers.LinTso": ["next"],
  "glomers.LwwKv": ["collection"],
  "glomers.Node": ["id", "nodeIds", "peers", "call", "handle", "receive", "send"],
  "glomers.Rpcs.RpcServer": ["handle"],
  "glomers.SeqKv": ["collection"],
  "glomers.Storage": ["open"],
  "glomers.TestTransport": ["deliver", "end", "request", "sent", "take"],
  "glomers.Timers": ["recur", "sleep"],
  "glomers.Transport": ["run", "send", "sendUnsafe"],
  "glomers_replication.Flush.Current": ["hub", "leaf"],
  "glomers_replication.Topology.Current": ["roleOf", "suggest"]
}

const textOf = (html: string): string => html.replaceAll(/<[^>]*>/g, "").trim()

describe("the API reference", () => {
  layer(Pages.layer, { excludeTestServices: true, timeout: "10 minutes" })((it) => {
    it.effect.each(Object.keys(members))("has an entry for each member of the service %s", (service) =>
      Pages.useSync((pages) => {
        const page = pages[`classes/${service}.html`]!
        const missing = members[service]!.filter((name) => !page.includes(` id="${name.toLowerCase()}"`))
        assert.deepStrictEqual(missing, [])
      })
    )

    it.effect("shows the types of a service's members as the source names them", () =>
      Pages.useSync((pages) => {
        const text = textOf(pages["classes/glomers.Node.html"]!)
        assert.include(text, "nodeIds: Array.NonEmptyReadonlyArray&lt;NodeId&gt;")
        assert.include(text, "dest: NodeId")
      })
    )

    it.effect("needs no remote, although any other warning fails it", () =>
      Effect.gen(function* () {
        const tools = yield* Packed.inspectors
        const args = ["--options", `${tools}/typedoc.json`, "--entryPoints", "src/protocol.ts", "--emit", "none"]
        const typedoc = (...more: ReadonlyArray<string>) =>
          ending(
            {},
            ".",
            `${tools}/node_modules/.bin/typedoc`,
            ...args,
            "--gitRemote",
            "absent",
            "--logLevel",
            "Warn",
            ...more
          )
        assert.deepStrictEqual(yield* typedoc(), { code: 0, output: "" })
        const { code, output } = yield* typedoc("--validation.notDocumented")
        assert.notStrictEqual(code, 0)
        assert.match(output, /Found 0 errors and \d+ warnings/)
      }).pipe(Effect.provide(NodeServices.layer))
    )

    it.effect("shows no raw comment outside an example", () =>
      Pages.useSync((pages) => {
        const raw = Record.filter(pages, (page) => /\/\*\*|\{@link/.test(page.replaceAll(/<pre>.*?<\/pre>/gs, "")))
        assert.deepStrictEqual(Object.keys(raw), [])
      })
    )

    it.effect("lists each export with a summary", () =>
      Pages.useSync((pages) => {
        const row = /<dt class="tsd-member-summary[^>]*>(.*?)<\/dt><dd[^>]*>(.*?)<\/dd>/gs
        const rows = Object.entries(pages).flatMap(([path, page]) =>
          Array.from(page.matchAll(row), ([, name, summary]) => ({ path, name: name!, summary: textOf(summary!) }))
        )
        const bare = rows.filter(({ summary }) => summary === "").map(({ name, path }) => `${textOf(name)} in ${path}`)
        assert.isNotEmpty(rows)
        assert.deepStrictEqual(bare, [])
      })
    )

    it.effect("has the examples and the table of defaults on the page of Policy", () =>
      Pages.useSync((pages) => {
        const page = pages["modules/glomers.Policy.html"]!
        assert.include(page, "<th>While there is no reply</th>")
        assert.include(textOf(page), "Effect.retry(call, Policy.retryUntilSuccess)")
        assert.include(textOf(page), "Layer.succeed(Policy.RpcTimeout")
      })
    )
  })
})
