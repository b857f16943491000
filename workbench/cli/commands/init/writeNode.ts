/** Writes the files of a new node, and prints the commands that run it. */
import { Console, Effect, FileSystem, Path, Predicate, Schema } from "effect"
import { fileURLToPath } from "node:url"
import type { Challenge } from "../../../../src/challenges/Challenge.ts"
import { official } from "../../../../src/challenges/Official.ts"
import type { AnyRpc } from "../../../../src/protocol/Rpc.ts"
import { KeyValue } from "../../../../src/protocol/Services.ts"
import * as WorkloadCalls from "../../../../src/protocol/WorkloadCalls.ts"
import { makeFolders } from "../../../../src/services/Files.ts"
import { quoted } from "../../../plan/Text.ts"
import type { AnyWorkload } from "../../../workloads/Workload.ts"
import { workloads } from "../../../workloads/Workloads.ts"
import * as Example from "../../output/ExampleMessages.ts"
import * as RepeatCommand from "../../output/RepeatCommand.ts"
import { CannotRun, cannotRun } from "../../../plan/CannotRun.ts"
import { languages, type Initial, type Language } from "./Language.ts"
import * as PackageSource from "./PackageSource.ts"
import type { Input } from "../../flags/CommonFlags.ts"
import type { parameters } from "./command.ts"

const manifest = "package.json"
/** The dependencies of a TypeScript node and its test, besides this package. */
const peers = ["effect", "@effect/platform-node", "@effect/vitest", "vitest"]

/** The templates, which the build copies next to the program. */
const templates = fileURLToPath(new URL("templates", import.meta.url))

/** Writes the node. If a file exists already, writes nothing and fails with `CannotRun`. */
export const writeNode = Effect.fn("writeNode")(function* ({ challenge, folder, lang }: Input<typeof parameters>) {
  const fileSystem = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  const language: Language = languages[lang]
  const { rpcs, summary = "" }: AnyWorkload = workloads[challenge.workload]
  const test = (program: ReadonlyArray<string>) => `${program.join(" ")} test ${challenge.id}`
  const processes = (start: string) => [
    ...(language.build === undefined ? [] : [language.build]),
    `${start} --bin ${language.bin}`
  ]
  const { simulated } = language

  const source = yield* PackageSource.of(path.join(templates, "../.."), folder)
  const files = new Map<string, string>()
  for (const name of (yield* filesIn(path.join(templates, lang))).toSorted()) {
    const template = yield* fileSystem.readFileString(path.join(templates, lang, name))
    files.set(name, source.fillIn(withChallenge(withCalls(template, rpcs.calls, language), challenge)))
  }
  const page = yield* fileSystem.readFileString(path.join(templates, "README.md"))
  const readme = withWords(simulated === undefined ? withoutSimulation(page) : page, {
    ID: challenge.id,
    TITLE: challenge.title,
    SUMMARY: summary,
    TEST: language.test,
    SIMULATED: simulated?.(test(["npx", "glomers"])).join("\n") ?? "",
    PROCESSES: processes(test(["npx", "glomers"])).join("\n"),
    HANDLERS: language.handlers
  })
  files.set("README.md", readme)
  const settings = files.has(manifest) ? source.settings : []
  if (settings.length > 0) {
    files.set(".npmrc", settings.map((setting) => `${setting}\n`).join(""))
  }
  // Installing this package in the folder has created `package.json`, which can be used as it is.
  const kept = yield* Effect.filter([manifest, ".npmrc"], (name) =>
    files.has(name) ? fileSystem.exists(path.join(folder, name)) : Effect.succeed(false)
  )
  for (const name of kept) {
    files.delete(name)
  }
  const there = yield* Effect.filter(files.keys(), (name) => fileSystem.exists(path.join(folder, name)))
  if (there.length > 0) {
    return yield* cannotRun(`${folder} already has ${there.join(", ")}; choose another folder`)
  }
  for (const [name, text] of files) {
    const file = path.join(folder, name)
    yield* makeFolders(path.dirname(file))
    yield* fileSystem.writeFileString(file, text, { mode: text.startsWith("#!") ? 0o755 : 0o644 })
  }
  const steps = kept.includes(manifest)
    ? [quoted(["npm", "install", source.name, ...peers]), "npx vitest run"]
    : (simulated ?? processes)(test(RepeatCommand.program(path, path.resolve(folder))))
  const isDone = rpcs.calls.every(({ type }) => type === WorkloadCalls.Echo.echo.type)
  const isHere = path.resolve(folder) === process.cwd()
  return yield* Console.log(
    [
      ...(kept.includes(manifest)
        ? [`${manifest} stays as it is. The commands below add what the node needs.`, ""]
        : []),
      ...(kept.includes(".npmrc") ? [`.npmrc stays as it is. npm needs ${settings.join(" and ")} in it.`, ""] : []),
      `Wrote ${[...files.keys()].join(", ")}${isHere ? "" : ` into ${folder}`}.`,
      "",
      isDone
        ? `The node in ${language.handlers} already solves challenge ${challenge.id}. Test it:`
        : `Fill in the handlers for challenge ${challenge.id} in ${language.handlers}, then test them:`,
      "",
      ...(isHere ? [] : [`  cd ${folder}`]),
      ...steps.map((step) => `  ${step}`)
    ].join("\n")
  )
}, Effect.mapError(CannotRun.because))

/** Whether the handlers of a program are still exactly those that {@link writeNode} wrote for a challenge. */
export const isUntouched = Effect.fn("isUntouched")(function* (program: string, challenge: Challenge) {
  const { readFileString } = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  const { rpcs }: AnyWorkload = workloads[challenge.workload]
  // Cargo builds into a subfolder of the project.
  const folder = path.dirname(program).replace(/(^|[\\/])target[\\/].*/, "")
  const isSame = Effect.fnUntraced(
    function* ([lang, language]: readonly [string, Language]) {
      const handlers = yield* readFileString(path.join(folder, language.handlers))
      const template = yield* readFileString(path.join(templates, lang, language.handlers))
      return handlers === withChallenge(withCalls(template, rpcs.calls, language), challenge)
    },
    Effect.orElseSucceed(() => false)
  )
  const name = path.parse(program).name
  const own = Object.entries(languages).filter(([, { bin }]) => path.parse(bin).name === name)
  return (yield* Effect.forEach(own, isSame)).includes(true)
})

/** All files in a folder and its subfolders, as paths relative to it. */
const filesIn = Effect.fnUntraced(function* (folder: string) {
  const fileSystem = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  const names = yield* fileSystem.readDirectory(folder, { recursive: true })
  return yield* Effect.filter(names, (name) =>
    Effect.map(fileSystem.stat(path.join(folder, name)), ({ type }) => type === "File")
  )
})

/** The part of a template that is repeated for each call, between two marks in comments. */
const repeated = /^[^\n]*glomers: each call\n(.*?)^[^\n]*glomers: end\n/gms

/** Removes the section on simulated time, for languages that only run as processes. */
const withoutSimulation = (readme: string): string => readme.replace(/^## In simulated time\n.*?(?=^## )/ms, "")

/** Replaces placeholders, which are words in capitals. */
const withWords = (template: string, words: { readonly [word: string]: string }): string =>
  template.replaceAll(/\b[A-Z]+\b/g, (word) => words[word] ?? word)

/** Repeats the handler of a template for each call, except `echo` if the template answers it already. */
const withCalls = (
  template: string,
  calls: ReadonlyArray<AnyRpc>,
  { reply, sample: [type, field] = ["sample", "result"], separator }: Language
): string =>
  template.replaceAll(repeated, (_, handler: string) => {
    const handlers = calls
      .filter((rpc) => rpc.type !== WorkloadCalls.Echo.echo.type || !template.includes(WorkloadCalls.Echo.echo.type))
      .map((rpc) =>
        handler
          .replaceAll("DESCRIPTION", () => rpc.documentation?.description ?? "")
          .replaceAll("REQUEST", () => JSON.stringify(Example.request(rpc)))
          .replaceAll("REPLY", () => JSON.stringify(Example.reply(rpc)))
          .replaceAll(reply([field, "number"]), () => reply(fieldOf(rpc)))
          .replaceAll(type, () => rpc.type)
      )
    return separator === undefined
      ? handlers.join("")
      : `${handlers.map((text) => text.trimEnd()).join(`${separator}\n`)}\n`
  })

/** The first field of the reply, with the type of its initial value. */
const fieldOf = ({ reply }: AnyRpc): readonly [string, Initial] | undefined => {
  const { properties } = Schema.toJsonSchemaDocument(reply).schema
  const [field] = Object.entries(Predicate.isObject(properties) ? properties : {})
  if (field === undefined) {
    return undefined
  }
  const [name, schema] = field
  const type = Predicate.hasProperty(schema, "type") ? schema.type : undefined
  return [name, type === "array" ? "list" : type === "object" ? "object" : "number"]
}

/** Adapts the TypeScript template, a node and a test for challenge 2, to another challenge. */
const withChallenge = (template: string, { flags, workload }: Challenge): string =>
  template
    .replaceAll(lastCall(official["2"].workload), () => lastCall(workload))
    .replaceAll(settings(official["2"]), () => settings({ flags, workload }))
    .replaceAll(groupOf(official["2"].workload), () => groupOf(workload))

/** The first lines of a simulated test's options. */
const settings = ({ flags, workload }: Pick<Challenge, "flags" | "workload">): string =>
  [
    `  workload: "${workload}",`,
    `  nodeCount: ${flags.nodeCount},`,
    ...(flags.nemesis === undefined ? [] : [`  nemesis: ["${flags.nemesis}"],`]),
    ...(flags.consistencyModels === undefined ? [] : [`  consistencyModels: ["${flags.consistencyModels}"],`])
  ].join("\n")

/** The arguments of a client for the last call of a workload, which is the simplest. */
const lastCall = (workload: Challenge["workload"]): string => {
  const { rpcs }: AnyWorkload = workloads[workload]
  const { documentation, type } = rpcs.calls.at(-1)!
  return `${groupOf(workload)}.${type}, ${JSON.stringify(documentation?.request ?? {})}`
}

/** The exported name of a workload's group of calls. */
const groupOf = (workload: Challenge["workload"]): string => {
  const { rpcs }: { readonly rpcs: unknown } = workloads[workload]
  return Object.entries({ ...WorkloadCalls, KeyValue }).find(([, group]) => group === rpcs)![0]
}
