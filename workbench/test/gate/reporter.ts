/**
 * Vitest's reporter for the gate. It names every skipped test, prints the command that repeats each failed test, and
 * appends the time of each project to the file that `GATE_TIMES` names. With `CI=true`, a skipped test fails the run.
 */
import { appendFileSync } from "node:fs"
import type { Reporter, TestCase, TestModule } from "vitest/node"

export default class GateReporter implements Reporter {
  onTestRunEnd(modules: ReadonlyArray<TestModule>): void {
    // Vitest also skips the tests of a file whose setup has failed.
    const skipped = modules
      .filter((module) => module.ok())
      .flatMap((module) => Array.from(module.children.allTests("skipped")))
    const unexpected = skipped.filter((test) => reasonToSkip(test) === undefined)
    for (const test of skipped) {
      console.log(
        `Skipped, ${reasonToSkip(test) ?? "unexpectedly"}: ${test.module.relativeModuleId} > ${test.fullName}`
      )
    }
    if (unexpected.length > 0 && process.env["CI"] === "true") {
      console.log("With CI=true, a test must not be skipped. Add the tool that it needs to .ci/install, and run that.")
      process.exitCode = 1
    }
    for (const command of modules.filter((module) => !module.ok()).flatMap(commandsToRepeat)) {
      console.log(`To repeat a failure: ${command}`)
    }
    if (process.env["GATE_TIMES"] !== undefined) {
      appendFileSync(process.env["GATE_TIMES"], timesOf(modules))
    }
  }
}

const reasonToSkip = ({ name }: TestCase): string | undefined =>
  name === "can be skipped"
    ? "to test skipping"
    : name === "runs the real Maelstrom if it is installed"
      ? "since no package has Maelstrom"
      : undefined

/** A command for each failed test, or for the whole file if it failed outside of its tests. */
const commandsToRepeat = (module: TestModule): ReadonlyArray<string> => {
  const variables = ["SHARE", "SINCE"].flatMap((name) => (process.env[name] ? `${name}=${process.env[name]} ` : []))
  const file = `${variables.join("")}npx vitest run --project ${module.project.name} ${module.relativeModuleId}`
  const tests = Array.from(module.children.allTests("failed"), ({ name }) => `${file} -t ${quoted(patternOf(name))}`)
  return tests.length > 0 ? tests : [file]
}

const patternOf = (name: string): string => `${name.replaceAll(/[$()*+.?[\\\]^{|}]/g, "\\$&")}$`

const quoted = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`

/** A line for each project, with the seconds that its files took together. Two files run at once. */
const timesOf = (modules: ReadonlyArray<TestModule>): string =>
  Array.from(
    Map.groupBy(modules, ({ project }) => project.name),
    ([name, files]) => {
      const millis = files.reduce(
        (sum, file) => sum + file.diagnostic().collectDuration + file.diagnostic().duration,
        0
      )
      return `${Math.round(millis / 1000)}   project ${name}, the sum of ${files.length} files\n`
    }
  ).join("")
