/** Runs the commands of both manuals. `npx vitest run docs/docs -u -t <page>` writes the figures that they print. */
import { existsSync, globSync, readdirSync, readFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { assert, describe, it, layer } from "@effect/vitest"
import { Effect, Semaphore } from "effect"
import { watched } from "../support/defects.ts"
import { go } from "../../testbed/Toolchains.ts"
import * as Figures from "../support/docs/Figures.ts"
import * as Markdown from "../support/docs/Markdown.ts"
import { root, Workplace } from "../support/docs/Workplace.ts"
import { isShortGate } from "../support/sweep.ts"

const read = (name: string) => readFileSync(join(root, name), "utf8")

/** The folders of the two manuals. */
const manuals = ["docs", "workbench/docs"]

const pagesOf = (manual: string) => globSync(`${manual}/**/*.md`, { cwd: root, exclude: ["docs/api/**"] }).toSorted()

const pages = new Map(
  ["README.md", "workbench/README.md", ...manuals.flatMap(pagesOf)].map((name) => [name, read(name)] as const)
)

/** All documents: the pages, and the files for contributors beside the README. */
const documents = new Map([
  ...pages,
  ...readdirSync(root)
    .filter((name) => name.endsWith(".md"))
    .map((name) => [name, read(name)] as const)
])

/**
 * Commands that are not run here: npm's scripts and Vitest, which run this test; Nix, which `workbench/test/nix/run.sh`
 * runs with stand-ins for its downloads; the histories of all anomalies, which
 * `workbench/test/cli/commands/check/anomalies.test.ts` checks; and clusters on NATS, which run until they are stopped, and
 * their clients, which `workbench/test/cli/commands/cluster`, `workbench/test/cli/commands/sweep` and
 * `workbench/test/exports/service.slow.test.ts` test.
 */
const isLeftOut = (line: string) =>
  /^(npm|nix|nats-server|openssl|curl|npx vitest|node \w+Client\.ts) |--cluster |--transport |glomers cluster |course\/anomalies\//.test(
    line
  )

/** `npm start` builds the program and runs this command. */
const withoutNpm = (command: Markdown.Command): Markdown.Command =>
  command.line.endsWith("npm start") ? { ...command, line: "npx glomers test all" } : command

/**
 * If a page only says that a test without extra faults is valid, the test runs for five simulated seconds, so all pages
 * take a minute. Comparisons, whose figures are shown, and failing tests run unchanged.
 */
const shortened = ({ comment, line }: Markdown.Command) =>
  line.startsWith("npx glomers test ") && !/--time-limit|--nemesis/.test(line) && comment === ""
    ? line.replace("test", "test --time-limit 5")
    : line

/** Programs that pages speak of and leave to their readers. */
const assumed = new Map([["my-node", "#!/bin/sh\nexec node dist/glomers.mjs node 3b\n"]])

/** The exit code that a page announces. */
const exitCode = ({ comment }: Markdown.Command) =>
  comment.startsWith("invalid") ? 1 : comment.startsWith("cannot go on") ? 2 : 0

/** Why a page cannot be tried here. */
const missing = (page: string): string | undefined =>
  go === undefined && Markdown.commands(page).some(({ line }) => line.includes(" go build "))
    ? ": Go 1.21 or later is not here"
    : undefined

/** Each line runs once, and must satisfy every comment that its page has for it. */
const distinct = (commands: ReadonlyArray<Markdown.Command>): ReadonlyArray<Markdown.Command> =>
  Array.from(
    Map.groupBy(commands, ({ line }) => line),
    ([line, same]) => ({ line, comment: same.find(({ comment }) => comment !== "")?.comment ?? "" })
  )

const commandsOf = (page: string) => distinct(Markdown.commands(page)).map(withoutNpm)

const isRealTime = (line: string) => line.includes("--bin ")

layer(Workplace.layer, { excludeTestServices: true })("the documentation's", (it) => {
  // Two commands run at once, in addition to the commands that mostly wait.
  const cores = Semaphore.makeUnsafe(2)

  /** The output of `acked-flood` on the topologies of the table, except `total`, whose run takes more than a minute. */
  const onTopologies = Effect.fnUntraced(function* (cwd: string, page: string) {
    const { run } = yield* Workplace
    const names = Markdown.rows(page, "Topology").map((row) => Markdown.nameIn(row["Topology"])!)
    const outputs = new Map<string, string>()
    for (const name of names.filter((each) => each !== "total")) {
      const line = `npx glomers test 3d --strategy acked-flood --topology ${name}`
      outputs.set(name, (yield* cores.withPermit(run(cwd, line))).stdout)
    }
    assert.strictEqual(outputs.size, 3)
    return outputs
  })

  for (const [name, page] of pages) {
    it.effect.skipIf(missing(page) !== undefined)(
      `commands in ${name} exit and print as documented${missing(page) ?? ""}`,
      ({ expect }) =>
        Effect.gen(function* () {
          const { folder, replace, run } = yield* Workplace
          const programs = Markdown.programs(page)
          let cwd = yield* folder(new Map([...programs, ...assumed]))
          const problems: Array<string> = []
          const outputs = new Map<string, string>()
          for (const command of commandsOf(page)) {
            const { line } = command
            // A comparison takes up to minutes.
            if (isLeftOut(line) || (isShortGate && Figures.isComparison(line))) {
              continue
            }
            const ending = run(cwd, shortened(command))
            const { code, stderr, stdout } = yield* isRealTime(line) ? ending : cores.withPermit(ending)
            outputs.set(line, watched(stdout + stderr))
            // Each line has a shell of its own, which forgets `cd`.
            cwd = join(cwd, /&& cd (\S+)$/.exec(line)?.[1] ?? "")
            // Readers replace a file of the template by one of the page.
            if (line.startsWith("npx glomers init ")) {
              yield* replace(cwd, programs)
            }
            if (code !== exitCode(command)) {
              problems.push(`${line}: exit code ${code}\n${stdout}${stderr}`)
            }
          }
          assert.deepStrictEqual(problems, [])
          let written = Figures.inOutput(page, outputs)
          if (name === "README.md") {
            written = Figures.inResults(written, outputs.get("npx glomers test all")!)
          }
          if (!isShortGate) {
            written = Figures.inComparisons(written, outputs)
          }
          if (!isShortGate && name === "docs/3-broadcast.md") {
            written = Figures.inTopologies(written, yield* onTopologies(cwd, page))
          }
          yield* Effect.promise(() => expect(written).toMatchFileSnapshot(join(root, name)))
        }).pipe(Effect.scoped),
      // A page waits for the commands of all others, since these share the cores.
      { concurrent: true, timeout: 2_400_000 }
    )
  }

  it.effect("repairs of Raft make both failing tests valid, and adopt the term of a refused candidate", () =>
    Effect.gen(function* () {
      const { folder, replace, run } = yield* Workplace
      const page = read("workbench/docs/course/raft.md")
      const [init, ...commands] = Markdown.commands(page)
      const cwd = yield* folder(new Map())
      yield* run(cwd, init!.line)
      yield* replace(cwd, Markdown.programs(page))
      for (const [index, { line }] of commands.entries()) {
        if (line.startsWith("sed ")) {
          const { code, stdout } = yield* run(cwd, `${line} && ${commands[index - 1]!.line}`)
          assert.strictEqual(code, 0, stdout)
        }
      }
      const messages = [
        { type: "init", node_id: "n0", node_ids: ["n0", "n1", "n2"] },
        { type: "append", term: 1, at: 1, before: 0, entries: [{ term: 1 }], committed: 0 },
        { type: "vote", term: 70, lastTerm: 0, length: 1 }
      ].map((body, index) => `'${JSON.stringify({ src: "n1", dest: "n0", body: { ...body, msg_id: index + 1 } })}'`)
      const { stdout } = yield* run(
        cwd,
        `printf '%s\\n' ${messages.join(" ")} | node raft/node.mjs | grep -m 1 vote_ok`
      )
      assert.include(JSON.parse(stdout).body, { term: 70, granted: false })
    }).pipe(Effect.scoped)
  )
})

describe("the documentation's links", () => {
  it.each([...documents])("in %s all resolve", (name, page) => {
    const broken = Markdown.links(page).filter(({ anchor, file }) => {
      const target = file === "" ? name : join(dirname(name), file)
      return (
        !existsSync(join(root, target)) || (anchor !== undefined && !Markdown.anchors(read(target)).includes(anchor))
      )
    })
    assert.deepStrictEqual(broken, [])
  })

  it.each(manuals)("lead from the index of %s to each of its pages", (manual) => {
    const index = `${manual}/README.md`
    const linked = Markdown.links(read(index)).map(({ file }) => join(manual, file))
    assert.includeMembers([index, ...linked], pagesOf(manual))
  })
})
