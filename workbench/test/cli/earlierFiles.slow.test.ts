/** Nodes whose files outlive a run, as processes and in lock step. */
import { assert } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import * as JudgedTest from "../../run/JudgedTest.ts"
import { describeProgram } from "../support/cli/Bundle.ts"
import { parsed, temporaryDirectory } from "../support/cli/Printed.ts"
import { run } from "../support/cli/Process.ts"
import { programNamed } from "../support/nodes/programs.ts"
import { hasLockStep } from "../support/world/guests/lockstep/probes.ts"

/** Writes a right node of 3a in Python, which keeps its values in the file that an expression names. */
const inPython = Effect.fnUntraced(function* (program: string, file: string) {
  const source = `#!/usr/bin/python3
import json, os, sys, tempfile
file = ${file}
messages = json.load(open(file)) if os.path.exists(file) else []
for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    if body["type"] == "broadcast" and body["message"] not in messages:
        messages.append(body["message"])
        with open(file, "w") as kept: json.dump(messages, kept)
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"], **({"messages": messages} if body["type"] == "read" else {})}
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": reply}), flush=True)
`
  yield* (yield* FileSystem.FileSystem).writeFileString(program, source, { mode: 0o755 })
  return program
})

const advice = /n0 seems to have started with the files of an earlier test: it returned .* Delete the node's files/

describeProgram("a right node with real files", (it) => {
  it.effect("has no verdict in its second run as a process, and neither has its stored run", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const node = ["--bin", process.execPath, "--", programNamed("keeps-files"), "broadcast", `${out}/journal`]
      const test = run(["test", "3a", "--time-limit", "1", "--rate", "50", "--recovery", "0", "--out", out, ...node])
      const [first, second, checked] = [yield* test, yield* test, yield* run(["check", `${out}/latest`])]
      assert.deepStrictEqual([first.code, second.code, checked.code], [0, 2, 2])
      assert.match(second.stderr, advice)
      assert.match(checked.stderr, advice)
    })
  )

  it.effect.skipIf(!hasLockStep)("has no verdict in lock step in test, replay, --seeds, sweep and the library", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const program = yield* inPython(`${out}/node.py`, `"${out}/values"`)
      const test = ["3a", "--bin", program, "--simulated", "--out", out]
      assert.strictEqual((yield* run(["test", ...test])).code, 0)
      for (const command of [
        ["replay", `${out}/latest`, "--out", out],
        ["test", ...test],
        ["test", ...test, "--seeds", "1..2", "--time-limit", "2"],
        ["sweep", ...test, "--seeds", "1..2", "--time-limit", "2"]
      ]) {
        const { code, stderr, stdout } = yield* run(command)
        assert.strictEqual(code, 2, command.join(" "))
        assert.match(stdout + stderr, advice)
      }
      const failure = yield* Effect.flip(JudgedTest.run({ program }, { workload: "broadcast", nodeCount: 1 }))
      assert.match(failure.message, advice)
    })
  )

  it.effect.skipIf(!hasLockStep)("has a verdict only in the first of several seeds in lock step", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const program = yield* inPython(`${out}/node.py`, `"${out}/values"`)
      const flags = ["--simulated", "--seeds", "1..2", "--time-limit", "2", "--json", "--out", out]
      const { stdout } = yield* run(["test", "3a", "--bin", program, ...flags])
      assert.deepStrictEqual(
        parsed(stdout).map(({ seed, valid }) => `${seed} ${valid}`),
        ["1 true", "2 null"]
      )
    })
  )

  it.effect.each(["--no-simulated", ...(hasLockStep ? ["--simulated"] : [])])(
    "has its own directory and TMPDIR in grade %s",
    (host) =>
      Effect.gen(function* () {
        const out = yield* temporaryDirectory
        const files = [`"values"`, `"values"`, `tempfile.gettempdir() + "/values"`, `tempfile.gettempdir() + "/values"`]
        const programs = yield* Effect.forEach(files, (file, at) => inPython(`${out}/${at}.py`, file))
        const flags = [
          "--seeds",
          "1..2",
          "--time-limit",
          "0.5",
          "--rate",
          "50",
          "--recovery",
          "0",
          "--json",
          "--out",
          `${out}/grades`
        ]
        const { stdout } = yield* run(["grade", "3a", ...programs, ...flags, host], { TMPDIR: out })
        assert.deepStrictEqual(
          parsed(stdout).map(({ valid }) => valid),
          [2, 2, 2, 2],
          stdout
        )
      })
  )
})
