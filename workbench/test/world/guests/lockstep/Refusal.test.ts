import { execFileSync } from "node:child_process"
import { appendFileSync, cpSync, mkdtempSync } from "node:fs"
import { join } from "node:path"
import { assert, beforeAll, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { hasLockStep, makeFolder, test } from "../../../support/world/guests/lockstep/probes.ts"

const { folder, write } = makeFolder()

describe.skipIf(!hasLockStep)("the error of a node in lock step", () => {
  // A program that is refused stands in for each tool, under its name or with its mark.
  const refused = join(folder, "refused")
  beforeAll(() => {
    execFileSync("cc", ["-o", refused, write("refused.c", "#include <unistd.h>\nint main(void) { alarm(1); }")])
    write("Cargo.toml", '[package]\nname = "ids"\n')
  })

  it.effect.each([
    { command: "cargo run -q", advice: "run cargo build and pass --bin target/debug/ids, or" },
    { command: "cargo run --release --bin log", advice: "cargo build --release and pass --bin target/release/log, or" },
    { command: "uv run node.py fast", advice: 'uv sync and pass --bin "$(uv python find)" -- node.py fast, or' },
    { command: "dotnet Ids.dll", advice: "; the runtime of .NET works only as processes: run it without --simulated" },
    { command: "bun node.ts", advice: "; the runtime of Bun works only" },
    { command: "beam.smp", advice: "; the runtime of Erlang and Elixir works only" },
    { command: "main", mark: "GHC RTS", advice: "; the runtime of Haskell works only" }
  ])("says what works instead of $command", ({ advice, command, mark = "" }) =>
    Effect.gen(function* () {
      const tools = mkdtempSync(join(folder, "bin"))
      const tool = join(tools, command.split(" ")[0]!)
      cpSync(refused, tool)
      appendFileSync(tool, mark)
      const program = write("start", `#!/bin/sh\ncd ${folder}\n${tools}/${command}\n`)
      assert.include((yield* Effect.flip(test({ program }, { nodeCount: 1 }))).message, advice)
    })
  )
})
