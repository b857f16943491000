/** Finds the fields that a build of glomers prints with `--json`, by running every command that has the flag. */
import { spawnSync } from "node:child_process"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"

const tests = join(import.meta.dirname, "../../..")

const brief = "--time-limit 2 --rate 20 --seed 1"

/** Every release loses values here, whichever run the seed gives. */
const losing = "3b --strategy flood --nemesis partition --nemesis-interval 1 --time-limit 4 --rate 30"

/** The command lines, in order. `store/latest` is the run of the line before. */
const lines: ReadonlyArray<string> = [
  ...["1", "2", "3e", "4", "5b", "6c", "g-set", "lin-kv"].map((challenge) => `test ${challenge} ${brief}`),
  "test 3e --strategy hub-3000 --time-limit 5 --seed 1",
  `test 6c --strategy no-replication --consistency-models serializable ${brief}`,
  `test ${losing} --seeds 1..2`,
  `test ${losing} --seed 1`,
  "check store/latest",
  "pinpoint store/latest",
  "replay store/latest",
  "shrink store/latest",
  `sweep ${losing} --seeds 1..2`,
  "compare 2 --time-limit 1 --rate 20",
  `grade 1 ${tests}/fixtures/nodes/echo.mjs --simulated --seeds 1..2 --time-limit 1`,
  "maelstrom 3b"
]

/**
 * The fields of a build, each as its command, its path and its type: `check anomalies[].count number`. A line that
 * the build refuses has no fields.
 */
export const of = (executable: string): ReadonlySet<string> => {
  const cwd = mkdtempSync(join(tmpdir(), "glomers-fields-"))
  const env = { ...process.env, MAELSTROM: join(tests, "maelstrom") }
  try {
    return new Set(
      lines.flatMap((line) => {
        const args = line.split(" ")
        const { stdout } = spawnSync(process.execPath, [executable, ...args, "--json"], {
          cwd,
          env,
          encoding: "utf8",
          maxBuffer: Infinity
        })
        const printed = stdout.split("\n").filter((text) => text.startsWith("{"))
        return printed.flatMap((text) => fieldsIn(JSON.parse(text), "")).map((field) => `${args[0]} ${field}`)
      })
    )
  } finally {
    rmSync(cwd, { recursive: true })
  }
}

/** The fields whose content is up to the nodes and the clients. */
const opaque = /(^|\.)(body|value|about)$/

/** Keys that are data: numbers, the names of nodes, and the types of operations. */
const isData = (path: string, key: string): boolean => path.endsWith("by-f") || /^[nc]?[\d.]+$/.test(key)

const fieldsIn = (json: unknown, path: string): ReadonlyArray<string> => {
  if (opaque.test(path)) {
    return [`${path} any`]
  }
  if (Array.isArray(json)) {
    return [`${path} array`, ...json.flatMap((item) => fieldsIn(item, `${path}[]`))]
  }
  if (json === null || typeof json !== "object") {
    return [`${path} ${json === null ? "null" : typeof json}`]
  }
  return Object.entries(json).flatMap(([key, field]) =>
    fieldsIn(field, `${path}${path === "" ? "" : "."}${isData(path, key) ? "*" : key}`)
  )
}
