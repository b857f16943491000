import { assert, describe, it } from "@effect/vitest"
import { Effect, Option } from "effect"
import { switches } from "../../../plan/test-flags/Arguments.ts"
import * as Operands from "../../../plan/test-flags/Operands.ts"
import * as Nemesis from "../../../world/faults/Nemesis.ts"

/** The meaning of a line with `-w` and `--bin`, in which the parser has found these `positional` words. */
const interpret = (line: string, ...positional: ReadonlyArray<string>) =>
  Operands.interpret(`test -w echo --bin ./node ${line}`.split(" "), {
    challenge: positional,
    bin: Option.some("./node"),
    workload: Option.some("echo")
  })

const refusal = (line: string, word: string) => Effect.map(Effect.flip(interpret(line, word)), ({ text }) => text)

describe("a word without a flag, in a test of a workload and a program,", () => {
  it.effect.each([...Nemesis.kinds, "kill", "crash,pause", "crash,", ",crash"])(
    "is refused if it is a further fault after --nemesis: %s",
    (word) =>
      Effect.gen(function* () {
        for (const flag of ["--nemesis partition", "--nemesis=partition", "—nemesis partition"]) {
          assert.match(yield* refusal(`${flag} ${word} --rate 5`, word), /--nemesis partition,[\w,-]*\w\. .* after --$/)
        }
      })
  )

  it.effect.each(["yes", "no", "true", "false", "on", "off", "y", "n", "1", "0", "No", "FALSE"])(
    "is refused if it is a yes or no after a switch: %s",
    (word) =>
      Effect.gen(function* () {
        for (const name of switches) {
          assert.include(yield* refusal(`${name} ${word}`, word), `${name} takes no value, got ${word}`)
        }
        assert.include(yield* refusal(`--no-strict ${word}`, word), "write --strict or --no-strict")
      })
  )

  it.effect.each([
    ["--nemesis partition -- crash", "crash"],
    ["--strict -- no", "no"],
    ["-- --strict no", "--strict", "no"],
    ["-- --nemesis partition crash", "--nemesis", "partition", "crash"],
    ["crash --nemesis partition", "crash"],
    ["--nemesis crash gossip", "gossip"],
    ["--nemesis partition --rate 5 crash", "crash"],
    ["--strict crash", "crash"],
    ["--strict nothing 5", "nothing", "5"],
    ["--strict=false no", "no"],
    ["--rate 5 no", "no"],
    ["--nemesis crash"]
  ])("goes to the program otherwise: %s", ([line, ...words]) =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* interpret(line!, ...words), { challenge: undefined, programArguments: words })
    })
  )
})

it.effect("challenge 1 may follow a switch in a test without --workload", () =>
  Effect.gen(function* () {
    const input = { challenge: ["1"], bin: Option.some("./node"), workload: Option.none() }
    const found = yield* Operands.interpret("test --strict 1 --bin ./node".split(" "), input)
    assert.deepStrictEqual(found, { challenge: "1", programArguments: [] })
  })
)
