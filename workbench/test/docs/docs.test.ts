import { existsSync, globSync, readdirSync, readFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { assert, describe, it, layer } from "@effect/vitest"
import { Effect, Semaphore } from "effect"
import { watched } from "../support/defects.ts"
import { go } from "../../testbed/Toolchains.ts"
import * as Share from "../gate/Share.ts"
import * as Markdown from "../support/docs/Markdown.ts"
import { isPrinted } from "../support/docs/Output.ts"
import { type Ending, root, Workplace } from "../support/docs/Workplace.ts"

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
 * which `workbench/test/cli/commands/cluster` and `workbench/test/cli/commands/sweep` test.
 */
const isLeftOut = (line: string) =>
  /^(npm|nix|nats-server|openssl|curl|npx vitest) |--cluster |--transport |glomers cluster |course\/anomalies\//.test(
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

/** Comparisons and the test of all challenges run at full length, which takes up to minutes. */
const isLong = ({ line }: Markdown.Command) => /^npx glomers (compare |test all$)/.test(line)

/** Each line runs once, and must satisfy every comment that its page has for it. */
const distinct = (commands: ReadonlyArray<Markdown.Command>): ReadonlyArray<Markdown.Command> =>
  Array.from(
    Map.groupBy(commands, ({ line }) => line),
    ([line, same]) => ({ line, comment: same.find(({ comment }) => comment !== "")?.comment ?? "" })
  )

const commandsOf = (page: string) => distinct(Markdown.commands(page)).map(withoutNpm)

/**
 * The short gate runs the long commands of a page in turn, and whenever the page has changed, or the folder of a source
 * file that it links to.
 */
const isDue = (name: string, page: string): boolean => {
  const long = [...pages.keys()].filter((each) => commandsOf(pages.get(each)!).some(isLong))
  const linked = Markdown.links(page).map(({ file }) => join(dirname(name), file))
  const folders = linked.flatMap((file) => /^src\/\w+\/[^/]+\//.exec(file)?.[0] ?? [])
  return !long.includes(name) || Share.isDue(Share.current, long.indexOf(name), [name, ...folders])
}

const isRealTime = (line: string) => line.includes("--bin ")

layer(Workplace.layer, { excludeTestServices: true })("the documentation's", (it) => {
  // Two commands run at once, in addition to the commands that mostly wait.
  const cores = Semaphore.makeUnsafe(2)
  /** Comparisons write nothing that later commands need, so a comparison on several pages runs once. */
  const comparisons = new Map<string, Effect.Effect<Ending>>()
  const once = Effect.fnUntraced(function* (line: string, effect: Effect.Effect<Ending>) {
    if (!line.startsWith("npx glomers compare ")) {
      return yield* effect
    }
    const ending = comparisons.get(line) ?? (yield* Effect.cached(effect))
    comparisons.set(line, ending)
    return yield* ending
  })

  for (const [name, page] of pages) {
    const isWhole = isDue(name, page)
    const claim = isWhole ? "exit and print as documented" : "exit as documented, except for the long ones"
    it.effect.skipIf(missing(page) !== undefined)(
      `commands in ${name} ${claim}${missing(page) ?? ""}`,
      () =>
        Effect.gen(function* () {
          const { folder, replace, run } = yield* Workplace
          const programs = Markdown.programs(page)
          let cwd = yield* folder(new Map([...programs, ...assumed]))
          const problems: Array<string> = []
          let printed = ""
          for (const command of commandsOf(page)) {
            const { line } = command
            if (isLeftOut(line) || (isLong(command) && !isWhole)) {
              continue
            }
            const ending = Effect.gen(function* () {
              return yield* run(cwd, shortened(command))
            })
            const { code, stderr, stdout } = yield* once(line, isRealTime(line) ? ending : cores.withPermit(ending))
            printed += watched(stdout + stderr)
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
          if (!isWhole) {
            return assert.deepStrictEqual(problems, [])
          }
          problems.push(
            ...Markdown.shown(page)
              .filter((line) => !isPrinted(line, printed))
              .map((line) => `${name} shows what nothing prints: ${line}`),
            // `●` marks the best strategies.
            ...Markdown.figures(page)
              .filter((line) => !isPrinted(line, printed.replaceAll("●", "")))
              .map((line) => `${name} has a figure that nothing prints: ${line}`)
          )
          assert.deepStrictEqual(problems, [])
          if (name === "README.md") {
            assert.deepStrictEqual(resultsIn(page), resultsPrinted(printed))
          }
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

  it.effect(
    "table of topologies has the figures that their runs print",
    () =>
      Effect.gen(function* () {
        const { folder, run } = yield* Workplace
        const cwd = yield* folder(new Map())
        // A run on `total` has over a million messages, and takes more than a minute.
        const rows = Markdown.rows(read("docs/3-broadcast.md"), "Topology").filter(
          (row) => Markdown.nameIn(row["Topology"]) !== "total"
        )
        assert.lengthOf(rows, 3)
        for (const row of rows) {
          const line = `npx glomers test 3d --strategy acked-flood --topology ${Markdown.nameIn(row["Topology"])}`
          const { stdout } = yield* cores.withPermit(run(cwd, line))
          const numbers = ["Messages per operation", "Median ms", "Maximum ms"].map((column) => row[column])
          const shown = `3d acked-flood ${row["Verdict"]} ${numbers.join(" ")} …`
          assert.isTrue(isPrinted(shown, stdout.replaceAll(/ [<≥] \d+/g, "")), `${shown}\n${stdout}`)
        }
      }).pipe(Effect.scoped),
    { concurrent: true, timeout: 2_400_000 }
  )
})

describe("the documentation's programs", () => {
  it("have fewer than 30 lines, except for the teaching examples", () => {
    const toUse = [...pages].filter(([name]) => !name.startsWith("workbench/docs/course/"))
    const programs = Markdown.programs(toUse.map(([, page]) => page).join("\n"))
    assert.sameMembers([...programs.keys()], ["adapter/main.go", "ids.mjs"])
    for (const code of programs.values()) {
      assert.isBelow(code.split("\n").length - 1, 30)
    }
  })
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

/** The challenges of README's table, each with its default strategy and its simulated figures. */
const resultsIn = (readme: string): ReadonlyArray<string> =>
  Markdown.rows(readme, "Simulated").map(
    (row) => `${/\d\w?/.exec(row["Challenge"]!)} ${Markdown.nameIn(row["Default"])} ${row["Simulated"]}`
  )

/** The same from the first table that the program printed. Only challenges with limits have latencies in README. */
const resultsPrinted = (printed: string): ReadonlyArray<string> => {
  const [table = ""] = printed.slice(printed.indexOf("challenge  ")).split("\n\n")
  return table
    .split("\n")
    .slice(2)
    .map((row) => {
      const [challenge, strategy, _verdict, cost, median, maximum] = row.replaceAll(/ < \d+/g, "").split(/ +/)
      const latencies = row.includes("<") ? ` / ${median} / ${maximum}` : ""
      return `${challenge} ${strategy} ${cost === "0" ? 0 : Number(cost).toFixed(2)}${latencies}`
    })
}
