/**
 * The conditions under which the swarm test has found a bug. A seed would draw other conditions after a change to the
 * swarm test, so a find is kept as a file with the drawn conditions.
 */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { Record } from "effect"
import type { Conditions } from "../../../verification/swarm/Conditions.ts"
import type { Outcome } from "../../../verification/swarm/Outcome.ts"
import { allLimits } from "../../../verification/swarm/smallLimits.ts"
import { subjects } from "../../../verification/swarm/Subjects.ts"
import { root } from "../sourceFiles.ts"

const folder = "workbench/test/verification/swarm/finds"

/** The finds that every gate runs. */
export const kept = () =>
  readdirSync(join(root, folder)).map((file) => {
    const find = JSON.parse(readFileSync(join(root, folder, file), "utf8"), withInfinity)
    const subject = subjects.find(({ name }) => name === find.subject)
    if (subject === undefined) {
      throw new Error(`${file} names the unknown strategy ${find.subject}`)
    }
    const conditions: Conditions = { ...find.conditions, limits: { ...allLimits, ...find.conditions.limits } }
    return { file, subject, seed: find.seed as string, conditions }
  })

/** Writes the conditions of a failed run into the folder `store`, and returns a sentence on how to keep them. */
export const save = ({ conditions, subject }: Outcome, seed: string): string => {
  const file = `store/finds/${subject.name.replace(" ", "-")}-${seed}.json`
  const limits = Record.filter(conditions.limits, (size, name) => size !== allLimits[name])
  const find = { subject: subject.name, seed, conditions: { ...conditions, limits } }
  mkdirSync(join(root, "store/finds"), { recursive: true })
  writeFileSync(join(root, file), JSON.stringify(find, withoutInfinity))
  return `${file}. To keep them as a test, move that file into ${folder}.`
}

const withoutInfinity = (_: string, value: unknown) => (value === Infinity ? "Infinity" : value)

const withInfinity = (_: string, value: unknown) => (value === "Infinity" ? Infinity : value)
