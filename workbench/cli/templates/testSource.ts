/** Writes the parts of the TypeScript template's tests that depend on the challenge. */
import { Predicate, Record } from "effect"
import type { Flags, Official } from "../../../src/challenges/Official.ts"
import { testOptions } from "../../plan/test-flags/TestFlags.ts"
import { usualSeed } from "../../plan/TestRequest.ts"

/** The lines of the options with which `it.simulate` runs a challenge as `glomers test` does. */
export const simulateOptions = ({ flags, limits, workload }: Official): string => {
  const options = testOptions({}, flags, 0)
  const isHeavy = options.rate * options.concurrency >= heavyLoad
  // The type makes the compiler object if a flag is missing here.
  const official: Record<keyof Flags, unknown> = {
    nodeCount: flags.nodeCount,
    concurrency: flags.concurrency && options.concurrency,
    rate: flags.rate,
    timeLimit: `${flags.timeLimit} seconds`,
    latency: `${flags.latency ?? 1} millis`,
    nemesis: flags.nemesis && options.nemesis,
    nemesisInterval: flags.nemesisInterval && `${flags.nemesisInterval} seconds`,
    availability: flags.availability,
    consistencyModels: flags.consistencyModels && options.consistencyModels
  }
  const comments: Partial<Record<string, string>> = {
    ...(flags.latency === undefined && { latency: whyLatency }),
    ...(isHeavy && { seeds: whyOneSeed })
  }
  const all = { workload, ...official, limits, seeds: isHeavy ? [usualSeed(options)] : 5 }
  return Record.collect(Record.filter(all, Predicate.isNotUndefined), (name, value) => {
    const line = `  ${name}: ${literal(value)},\n`
    return comments[name] === undefined ? line : `  // ${comments[name]}\n${line}`
  }).join("")
}

/** From this product of the rate and the clients on, one run takes seconds. */
const heavyLoad = 1000

const whyLatency = "The challenge has no latency, but a simulated message would then take no time, which hides races."

const whyOneSeed = "A run with this load takes seconds, so the test has only the seed that `glomers test` uses."

/** The test that sends one request to a single node. `call` is the call's name in the source. */
export const singleRequest = (call: string, request: unknown): string => {
  const head = 'it.cluster("answers", layer, { size: 1 }, ({ nodes: [node] }) =>'
  const body = `node.call(${call}, ${literal(request)})`
  const line = `${head} ${body})`
  return line.length <= maxWidth ? line : `${head}\n  ${body}\n)`
}

const maxWidth = 120

/** The source of a JSON value whose keys are identifiers, with the usual spaces. */
const literal = (value: unknown): string => {
  if (Array.isArray(value)) {
    return `[${value.map(literal).join(", ")}]`
  }
  if (!Predicate.isObject(value)) {
    return JSON.stringify(value)
  }
  const fields = Object.entries(value).map(([key, field]) => `${key}: ${literal(field)}`)
  return fields.length === 0 ? "{}" : `{ ${fields.join(", ")} }`
}
