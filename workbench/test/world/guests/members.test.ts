/**
 * Walks the members of the running Node, and compares them with the list `members.txt`. If a release of Node has a new
 * member, decide how a simulation treats it, and add it to that list. Do not pass a member through if it uses a clock,
 * a timer, a thread or a file. A member whose value is primitive needs no entry.
 */
import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect, Result } from "effect"
import { execFileSync } from "node:child_process"
import { EventEmitter } from "node:events"
import { readFileSync } from "node:fs"
import { builtinModules } from "node:module"
import * as Simulation from "../../../run/Simulation.ts"
import type { Program, Watcher } from "../../../world/guests/Guest.ts"
import * as JavaScript from "../../../world/guests/JavaScript.ts"
import { nodeOf, removeAll, write } from "../../support/world/guests/programs.ts"

afterAll(removeAll)

const fixture = `${import.meta.dirname}/../../fixtures/on-node/members.mjs`

/** The treatment of each member, by the name of its owner and its own name. */
const listed = new Map(
  readFileSync(`${import.meta.dirname}/members.txt`, "utf8")
    .split(/\n(?! )/)
    .flatMap((entry) => {
      const [owner, treatment, ...names] = entry.trim().split(/:?\s+/)
      return names.map((name) => [`${owner} ${name}`, treatment] as const)
    })
)

const modules = builtinModules.filter((name) => listed.get(`modules ${name}`) !== "refused")

const onNode = (...args: ReadonlyArray<string>) =>
  JSON.parse(execFileSync(process.execPath, args, { encoding: "utf8", stdio: "pipe" }))

/** The owners as a simulated node sees them. */
const simulatedOwners = Effect.gen(function* () {
  const before = `import { ownersOf } from ${JSON.stringify(fixture)}
    const owners = await ownersOf(${JSON.stringify(modules)})
    __watch({ owners: () => owners })`
  const program = JavaScript.program(write({ "node.mjs": nodeOf("echo", before) }), [])
  let owners: any
  const watcher: Watcher = {
    instrument: (_path, _source, code) => code,
    globals: { __watch: (getters) => void (owners = getters["owners"]!()) }
  }
  const watched: Program = (machine) => program({ ...machine, watcher })
  yield* Simulation.run(watched, { size: 1 }, () => Effect.void)
  return owners
})

/** Whether calling a function, or reading from an object, fails with a refusal that has this name. */
const refusesAs = (name: string, value: any): boolean =>
  Result.match(
    Result.try(() => (typeof value === "function" ? value() : value.member)),
    {
      onSuccess: () => false,
      onFailure: (error) =>
        new RegExp(`\\b${name} (reaches out of the simulation|is not simulated)`).test(String(error))
    }
  )

describe("simulated JavaScript", () => {
  it.effect("simulates, passes through or refuses by name every member of the running Node", () =>
    Effect.gen(function* () {
      // A new process has none of the members that Vitest adds.
      const members: ReadonlyArray<[string, Record<string, boolean>]> = onNode(fixture, ...modules)
      const simulated = yield* simulatedOwners
      const real = yield* Effect.promise(async () => (await import(fixture)).ownersOf(modules) as Promise<any>)
      yield* Effect.addFinalizer(() => Effect.promise(() => Promise.all([real.Dir.close(), real.FileHandle.close()])))

      const problemOf = (owner: string, name: string, isPrimitive: boolean): string | undefined => {
        const treatment = listed.get(`${owner} ${name}`)
        if (!(name in simulated[owner])) {
          return "is left out"
        }
        if (isPrimitive || treatment === undefined) {
          return isPrimitive ? undefined : "is not listed"
        }
        const value = simulated[owner][name]
        if (value === undefined || treatment === "missing") {
          return value === undefined && treatment === "missing" ? undefined : `is not ${treatment}`
        }
        // Vitest replaces `process.emit`, which hides the inherited method.
        const isPassed = value === real[owner][name] || value === Reflect.get(EventEmitter.prototype, name)
        const holds =
          treatment === "passed" ? isPassed : !isPassed && (treatment === "simulated" || refusesAs(name, value))
        return holds ? undefined : `is not ${treatment}`
      }
      const problems = members.flatMap(([owner, names]) =>
        Object.entries(names).flatMap(([name, isPrimitive]) => {
          const problem = problemOf(owner, name, isPrimitive)
          return problem === undefined ? [] : [`${owner}.${name} ${problem}`]
        })
      )
      assert.deepStrictEqual(problems, [])
      assert.isAbove(members.length, 40)
    })
  )

  it("has a treatment for every option that the source of node:fs reads", () => {
    const script = `console.log(JSON.stringify(Object.entries(process.binding("natives"))
      .filter(([name]) => /^(internal\\/)?fs\\b/.test(name) && !/watch/.test(name)).map(([, source]) => source).join()))`
    const read = (onNode("--eval", script) as string).matchAll(/\b(?:options|opts)\??\.(\w+)|\{([^{}]+)\} = options\b/g)
    const names = new Set([...read].flatMap(([, name, fields]) => name ?? fields!.match(/(?<=(^|,)\s*)\w+/g) ?? []))
    assert.include([...names], "flush")
    assert.deepStrictEqual(
      [...names].filter((name) => !listed.has(`options ${name}`)),
      []
    )
  })
})
