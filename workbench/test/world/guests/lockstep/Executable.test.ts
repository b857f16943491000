import { execFileSync } from "node:child_process"
import { join } from "node:path"
import { assert, describe, it } from "@effect/vitest"
import { problemOf } from "../../../../world/guests/lockstep/Executable.ts"
import { fixture, hasLockStep, makeFolder } from "../../../support/world/guests/lockstep/probes.ts"

const { folder, write } = makeFolder()

const build = (name: string, ...flags: ReadonlyArray<string>) => {
  execFileSync("cc", [...flags, "-o", join(folder, name), write("main.c", "int main(void) { return 0; }")])
  return join(folder, name)
}

describe.skipIf(!hasLockStep)("a program for lock step", () => {
  it("may be a script, a dynamically linked program, or a command on the PATH", () => {
    for (const program of [fixture("probe.py"), build("dynamic"), "sh"]) {
      assert.isUndefined(problemOf(program))
    }
  })

  it.each([
    ["static", ["-static"], /as it is linked statically: link it dynamically with glibc, build it as WebAssembly/],
    ["musl", ["-Wl,--dynamic-linker=/lib/ld-musl-x86_64.so.1"], /as it is linked with musl: link it with glibc, /]
  ] as const)("is refused with a remedy if it is %s", (name, flags, problem) => {
    assert.match(problemOf(build(name, ...flags)) ?? "", problem)
  })

  it.each([
    ["other", /needs Linux with glibc, and this system is not Linux: use a container .* without --simulated$/],
    ["musl", /needs Linux with glibc, and this Linux has musl: use a container .* without --simulated$/]
  ] as const)("is refused with a remedy on a system without glibc: %s", (system, problem) => {
    assert.match(problemOf(fixture("probe.py"), system) ?? "", problem)
  })

  it.each([
    ["plain.py", "print()\n", 0o755, /its first line has to be #!\/usr\/bin\/env python3/],
    ["windows.py", "#!/usr/bin/env python3\r\n", 0o755, /its lines end with CRLF/],
    ["closed.py", "#!/usr/bin/env python3\n", 0o644, /is not executable: run chmod \+x on it$/],
    ["foreign", "\x7fELF\x01\x02", 0o755, /it is built for another processor/]
  ] as const)("is refused if it cannot be started: %s", (name, content, mode, problem) => {
    assert.match(problemOf(write(name, content, mode)) ?? "", problem)
  })
})
