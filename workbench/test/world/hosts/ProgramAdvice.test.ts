import { describe, it } from "@effect/vitest"
import { assert } from "@effect/vitest"
import { afterAll } from "vitest"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { isGo, misuse, scriptProblem } from "../../../world/hosts/ProgramAdvice.ts"

const folder = mkdtempSync(join(tmpdir(), "program-advice-"))
afterAll(() => rmSync(folder, { recursive: true }))

const file = (name: string, content: string): string => {
  const path = join(folder, name)
  writeFileSync(path, content, "latin1")
  return path
}

describe("advice on a program that cannot run", () => {
  it("separates a command line into a program and its arguments", () => {
    assert.match(misuse("node x.mjs") ?? "", /--bin node -- x\.mjs, or in simulated time --bin x\.mjs --simulated$/)
    assert.match(misuse("go run .") ?? "", /: --bin go -- run \.$/)
    assert.isUndefined(misuse(file("a program.mjs", "#!/usr/bin/env node\n")), "a name may contain a space")
  })

  it("names the compiler for source code, and the target for a component", () => {
    assert.match(
      misuse(file("main.go", "package main\n")) ?? "",
      /is source code, .*: GOOS=wasip1 GOARCH=wasm go build/
    )
    assert.match(
      misuse(file("node.wasm", "\0asm\x0d\0\x01\0")) ?? "",
      /is a component, .*: build it for wasm32-wasip1 /
    )
    assert.isUndefined(misuse(file("module.wasm", "\0asm\x01\0\0\0")))
  })

  it("names a script's missing shebang, and line endings that hide the interpreter", () => {
    assert.match(
      scriptProblem(file("node.mjs", 'import "node:fs"\n')) ?? "",
      /#!\/usr\/bin\/env node, or a shell runs it$/
    )
    assert.match(scriptProblem(file("crlf.py", "#!/usr/bin/env python3\r\n")) ?? "", /CRLF/)
    assert.isUndefined(scriptProblem(file("good.rb", "#!/usr/bin/env ruby\n")))
    assert.isUndefined(scriptProblem(file("plain.sh", "echo\n")), "a shell is right for it")
  })
})

it("recognises a program in Go wherever its mark is, even across two of the pieces that are read", () => {
  for (const position of [4, 2 ** 18 - 14, 2 ** 18 - 1, 2 ** 18, 2 ** 20 - 7]) {
    const start = "\x7fELF".padEnd(position, "\0")
    assert.isTrue(isGo(file("go", `${start}\xff Go buildinf:`)), `at ${position}`)
    assert.isFalse(isGo(file("other", `${start}\xff Go buildinf`)), `at ${position}`)
  }
})
