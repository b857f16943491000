import { assert } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { relative } from "node:path"
import { describeProgram } from "../../../support/cli/Bundle.ts"
import { parsed } from "../../../support/cli/Printed.ts"
import { run } from "../../../support/cli/Process.ts"

/** A node that answers each echo with the value of `answer`, an expression of JavaScript. */
const echo = (answer: string) => `
import { createInterface } from "node:readline"
createInterface({ input: process.stdin }).on("line", (line) => {
  const { src, dest, body } = JSON.parse(line)
  const reply = { type: body.type + "_ok", in_reply_to: body.msg_id, ...(body.echo && { echo: ${answer} }) }
  console.log(JSON.stringify({ src: dest, dest: src, body: reply }))
})
`

/** Writes each program into a folder of its name, and grades them in that order. Returns the rows of the table. */
const rowsOf = Effect.fnUntraced(function* (programs: Readonly<Record<string, string | { readonly link: string }>>) {
  const fileSystem = yield* FileSystem.FileSystem
  const folder = yield* fileSystem.makeTempDirectoryScoped()
  const fileOf = (name: string): string => `${folder}/${name}/node.mjs`
  for (const [name, program] of Object.entries(programs)) {
    yield* fileSystem.makeDirectory(`${folder}/${name}`)
    yield* typeof program === "string"
      ? fileSystem.writeFileString(fileOf(name), program)
      : fileSystem.symlink(program.link, fileOf(name))
  }
  const flags = ["--simulated", "--seeds", "1..1", "--time-limit", "1", "--out", `${folder}/grades`]
  const { code, stderr, stdout } = yield* run(["grade", "1", ...Object.keys(programs).map(fileOf), ...flags])
  assert.strictEqual(code, 0, stderr)
  return stdout.trimEnd().split("\n").slice(2)
})

describeProgram("glomers grade", (it) => {
  it.effect(
    "tests each program with the same seeds, and stores the report of each failing program under its name",
    () =>
      Effect.gen(function* () {
        const fileSystem = yield* FileSystem.FileSystem
        const folder = yield* fileSystem.makeTempDirectoryScoped()
        const submit = Effect.fnUntraced(function* (name: string, program: string) {
          yield* fileSystem.makeDirectory(`${folder}/${name}`)
          yield* fileSystem.writeFileString(`${folder}/${name}/node.mjs`, program)
          return `${folder}/${name}/node.mjs`
        })
        const programs = [
          yield* submit("ada", echo("body.echo")),
          yield* submit("ben", echo(`"always the same"`)),
          `${folder}/cem/node.mjs`
        ]
        const flags = ["--simulated", "--seeds", "3..5", "--time-limit", "1", "--out", `${folder}/grades`]
        const { code, stderr, stdout } = yield* run(["grade", "1", ...programs, ...flags, "--json"])
        assert.strictEqual(stderr, "")
        assert.strictEqual(code, 0)
        const grades = stdout
          .trim()
          .split("\n")
          .map((line) => JSON.parse(line))
          .toSorted((a, b) => a.program.localeCompare(b.program))
        assert.deepStrictEqual(
          grades.map(({ program, seeds, unknown, valid }) => ({ program, seeds, unknown, valid })),
          programs.map((program, index) => ({ program, seeds: 3, unknown: 0, valid: index === 0 ? 3 : 0 }))
        )
        const [ada, ben, cem] = grades
        assert.deepInclude(ada, { problem: null, report: null })
        assert.include(ben.report, `${folder}/grades/ben/`)
        assert.isTrue(yield* fileSystem.exists(ben.report))
        assert.match(cem.problem, /no such file/)

        // This path shares its beginning and its end with the other path, so no part of it is unique.
        const other = yield* run([
          "grade",
          "1",
          programs[1]!,
          `${folder}/node.mjs`,
          ...flags.slice(0, -1),
          `${folder}/two`
        ])
        assert.match(other.stdout, /^ben-node\.mjs +0 of 3 /m)
        assert.match(other.stdout, /^node\.mjs +0 of 3 /m)
      })
  )

  it.effect("starts each run of processes in a new working directory, and removes it afterwards", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const folder = yield* fileSystem.makeTempDirectoryScoped()
      const program = `#!${process.execPath}
        import { appendFileSync, readdirSync, writeFileSync } from "node:fs"
        appendFileSync("${folder}/seen", JSON.stringify({ directory: process.cwd(), found: readdirSync(".") }) + "\\n")
        writeFileSync("left-behind", "")
        ${echo("body.echo")}`
      const files = ["ada.mjs", "ben.mjs"].map((name) => relative(".", `${folder}/${name}`))
      yield* Effect.forEach(files, (file) => fileSystem.writeFileString(file, program, { mode: 0o755 }))
      const flags = ["--seeds", "1..2", "--time-limit", "0.5", "--rate", "20", "--out", `${folder}/grades`]
      const { stdout } = yield* run(["grade", "1", ...files, ...flags])
      assert.match(stdout, /^ada\.mjs +2 of 2\nben\.mjs +2 of 2$/m)
      const seen = parsed(yield* fileSystem.readFileString(`${folder}/seen`))
      assert.lengthOf(seen, 4)
      for (const { directory, found } of seen) {
        assert.deepStrictEqual(found, [])
        assert.isFalse(yield* fileSystem.exists(directory))
      }
    })
  )

  it.effect("grades a program alike after other programs have changed the classes of Node", () =>
    Effect.gen(function* () {
      // Each of the threads that run at once gets one of these programs first.
      const earlier = Array.from({ length: navigator.hardwareConcurrency }, (_, index) => [
        `ada${index}`,
        `URL.prototype.same = (text) => text\n${echo("URL.prototype.same(body.echo)")}`
      ])
      const rows = yield* rowsOf({ ...Object.fromEntries(earlier), ben: echo("URL.prototype.same(body.echo)") })
      assert.match(rows[0]!, /^ada0 +1 of 1$/)
      assert.match(rows.at(-1)!, /^ben +0 of 1 .*same is not a function/)
    })
  )

  it.effect("gives one row to a program that breaks the workbench, and grades the others", () =>
    Effect.gen(function* () {
      // Nodes share `URL` with the workbench, so a node can make the workbench's next `Object.fromEntries` throw.
      const breaking = `const shared = URL.constructor("return Object")()
        const { fromEntries } = shared
        shared.fromEntries = () => { shared.fromEntries = fromEntries; throw new Error("two\\nlines") }`
      const rows = yield* rowsOf({
        ada: `${breaking}\n${echo("body.echo")}`,
        ben: { link: "node.mjs" },
        cem: `// "./${"x".repeat(300)}" is too long for a path.\n${echo("body.echo")}`
      })
      assert.lengthOf(rows, 3)
      assert.match(rows[0]!, /^ada +0 of 1 +could not be tested: /)
      assert.match(rows[1]!, /^ben +0 of 1 +could not be tested: .*ELOOP/)
      assert.match(rows[2]!, /^cem +1 of 1$/)
    })
  )

  it.effect("names the report of a program that crashes, and none for a program that does not start", () =>
    Effect.gen(function* () {
      const [crashed, unstarted] = yield* rowsOf({ ada: echo("missing"), ben: "process.exit(1)" })
      const report = crashed!.split(" ").at(-1)!
      assert.match(report, /\/grades\/ada\/.*\/report\.html$/)
      assert.isTrue(yield* (yield* FileSystem.FileSystem).exists(report))
      assert.notInclude(unstarted, "report.html")
    })
  )

  it.effect("counts tests that show too little for a verdict as unknown", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const folder = yield* fileSystem.makeTempDirectoryScoped()
      const readsNothing = echo("null").replace("in_reply_to", `...(body.type === "read" && { messages: [] }), $&`)
      yield* fileSystem.writeFileString(`${folder}/node.mjs`, readsNothing)
      const flags = ["--simulated", "--seeds", "1..2", "--rate", "0", "--out", `${folder}/grades`]
      const { stdout } = yield* run(["grade", "3a", `${folder}/node.mjs`, ...flags])
      assert.match(stdout, / 0 of 2, 2 unknown /)
    })
  )

  it.effect("names the line of a syntax error, and tells an untouched template from an attempt", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const folder = yield* fileSystem.makeTempDirectoryScoped()
      yield* run(["init", "2", `${folder}/ada`, "--lang", "js"])
      const template = yield* fileSystem.readFileString(`${folder}/ada/node.mjs`)
      for (const [name, program] of [
        ["ben", template.replace("id: 0", "id: 1")],
        ["cem", "const node = 1\n\nconst = 2\n"]
      ] as const) {
        yield* fileSystem.copy(`${folder}/ada`, `${folder}/${name}`)
        yield* fileSystem.writeFileString(`${folder}/${name}/node.mjs`, program)
      }
      const programs = ["ada", "ben", "cem"].map((name) => `${folder}/${name}/node.mjs`)
      const flags = ["--simulated", "--seeds", "1..1", "--time-limit", "0.1", "--out", `${folder}/grades`]
      const { stdout } = yield* run(["grade", "2", ...programs, ...flags])
      assert.match(stdout, /^ada +0 of 1 +untouched template /m)
      assert.match(stdout, /^ben +0 of 1 +duplicated /m)
      assert.match(stdout, /^cem +0 of 1 +node\.mjs, line 3: .*SyntaxError/m)
    })
  )
})
