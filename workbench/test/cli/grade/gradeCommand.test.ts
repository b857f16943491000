import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect, FileSystem, Layer } from "effect"
import { Bundle } from "../Bundle.ts"
import { run } from "../Process.ts"

/** A node that answers each echo with what `answer` makes of it, an expression of JavaScript. */
const echo = (answer: string) => `
import { createInterface } from "node:readline"
createInterface({ input: process.stdin }).on("line", (line) => {
  const { src, dest, body } = JSON.parse(line)
  const reply = { type: body.type + "_ok", in_reply_to: body.msg_id, ...(body.echo && { echo: ${answer} }) }
  console.log(JSON.stringify({ src: dest, dest: src, body: reply }))
})
`

layer(Layer.merge(Bundle.layer, NodeServices.layer), { excludeTestServices: true, timeout: "60 seconds" })(
  "glomers grade",
  (it) => {
    it.effect("tests each program with the same seeds, and stores the reports of those that fail by their names", () =>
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
          grades.map(({ program, seeds, valid }) => ({ program, seeds, valid })),
          programs.map((program, index) => ({ program, seeds: 3, valid: index === 0 ? 3 : 0 }))
        )
        const [ada, ben, cem] = grades
        assert.deepInclude(ada, { problem: null, report: null })
        assert.include(ben.report, `${folder}/grades/ben/`)
        assert.isTrue(yield* fileSystem.exists(ben.report))
        assert.match(cem.problem, /no such file/)

        // This path begins and ends as the other does, which leaves nothing that is its own.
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
  }
)
