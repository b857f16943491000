/**
 * Vitest's reporter for the gate. It names every skipped test, and prints each failure with the command that repeats it.
 * It appends the failures to the file that `GATE_FAILURES` names, and the time of each test file to the file that
 * `GATE_FILE_TIMES` names. With `CI=true`, a skipped test fails the run.
 */
import { appendFileSync } from "node:fs"
import type { Reporter, SerializedError, TestCase, TestModule } from "vitest/node"

export default class GateReporter implements Reporter {
  onTestModuleEnd(module: TestModule): void {
    appendTo("GATE_FILE_TIMES", timeOf(module))
  }

  onTestRunEnd(modules: ReadonlyArray<TestModule>, unhandled: ReadonlyArray<SerializedError>): void {
    // Vitest also skips the tests of a file whose setup has failed.
    const skipped = modules
      .filter((module) => module.ok())
      .flatMap((module) => Array.from(module.children.allTests("skipped")))
    for (const test of skipped) {
      console.log(`Skipped, ${reasonToSkip(test) ?? "unexpectedly"}: ${nameOf(test)}`)
    }
    const forbidden = process.env["CI"] === "true" ? skipped.filter((test) => reasonToSkip(test) === undefined) : []
    if (forbidden.length > 0) {
      process.exitCode = 1
    }
    const failures = [
      ...forbidden.map(
        (test) => `With CI=true, this test must not be skipped. Add its tool to .ci/install: ${nameOf(test)}\n`
      ),
      ...unhandled.map((error) => `An error outside of all tests: ${summaryOf([error])}\n`),
      ...modules.filter((module) => !module.ok()).flatMap(failuresOf)
    ].join("")
    process.stdout.write(failures)
    appendTo("GATE_FAILURES", failures)
  }
}

const appendTo = (variable: string, text: string): void => {
  const file = process.env[variable]
  if (file !== undefined) {
    appendFileSync(file, text)
  }
}

const nameOf = (test: TestCase): string => `${test.module.relativeModuleId} > ${test.fullName}`

const reasonToSkip = ({ name }: TestCase): string | undefined => {
  if (name === "can be skipped") {
    return "to test skipping"
  }
  return name === "runs the real Maelstrom if it is installed" ? "since no package has Maelstrom" : undefined
}

/** The command and the error of each failed test, or of the whole file if it failed outside of its tests. */
const failuresOf = (module: TestModule): ReadonlyArray<string> => {
  const variables = ["GATE", "PROPERTY_SEED", "SWEEP_SEEDS"].flatMap((name) =>
    process.env[name] ? `${name}=${process.env[name]} ` : []
  )
  const file = `${variables.join("")}npx vitest run --project ${module.project.name} ${module.relativeModuleId}`
  const tests = Array.from(module.children.allTests("failed"), (test) =>
    failure(`${file} -t ${quoted(patternOf(test.name))}`, test.result().errors ?? [])
  )
  return tests.length > 0
    ? tests
    : [
        failure(
          file,
          [module, ...module.children.allSuites()].flatMap((part) => part.errors())
        )
      ]
}

const failure = (command: string, errors: ReadonlyArray<SerializedError>): string =>
  `To repeat a failure: ${command}\n  ${summaryOf(errors)}\n`

/** The beginning of the messages, on one line. A failure that does not repeat leaves no other trace. */
const summaryOf = (errors: ReadonlyArray<SerializedError>): string =>
  errors
    .map(({ message }) => message)
    .join(" ")
    .replaceAll(/\s+/g, " ")
    .slice(0, 400)

const patternOf = (name: string): string => `${name.replaceAll(/[$()*+.?[\\\]^{|}]/g, "\\$&")}$`

const quoted = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`

/** A line with the seconds that a file took, and its name. */
const timeOf = (module: TestModule): string => {
  const { collectDuration, duration } = module.diagnostic()
  return `${((collectDuration + duration) / 1000).toFixed(1)} ${module.relativeModuleId}\n`
}
