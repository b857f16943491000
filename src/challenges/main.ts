#!/usr/bin/env node
/**
 * Runs a solution as a node of Maelstrom, on stdin and stdout: `src/challenges/main.ts <challenge> [<strategy>]`.
 *
 * Node runs this file as it is. `glomers node` starts the same nodes from a build.
 */
import { launch } from "../internal.ts"
import { findStrategy, offered } from "./Challenge.ts"
import { load } from "./load.ts"

const [id = "", word] = process.argv.slice(2)
const name = word?.startsWith("--") ? undefined : word
const challenge = await load(id)
const strategy = challenge && findStrategy(challenge, name)

if (strategy === undefined) {
  const { ids } = await import("./registry.ts")
  const [missing, known] = challenge ? ["strategy", Object.keys(offered(challenge))] : ["challenge", ids]
  console.error(`usage: main.ts <challenge> [<strategy>], where the ${missing} is one of: ${known.join(", ")}`)
  process.exitCode = 2
} else {
  launch(strategy.layer, { strategy: { name: name === undefined ? id : `${id} ${name}`, levels: strategy.levels } })
}
