/** Draws calls of `node:fs` as source text. Each optional argument is given, left out, `undefined` or `null`. */
import type { Random } from "effect"
import * as Draw from "../../../../world/time/Draw.ts"

/** Draws `rounds` calls for each form of each signature, and removes the duplicates. */
export const drawCalls = (random: Random.Random, rounds: number): ReadonlyArray<string> => {
  const drawValue = (optional: Optional): string => {
    if (Draw.chance(random, 0.4)) {
      return Draw.pick(random, ["undefined", "null"])
    }
    const value = Draw.pick(random, optional)
    if (typeof value === "string") {
      return value
    }
    const fields = Object.entries(value).filter(() => Draw.chance(random, 0.7))
    return `{ ${fields.map(([name, field]) => `${name}: ${drawValue(field)}`).join(", ")} }`
  }
  const calls = signatures.flatMap(([forms, ...optionals]) =>
    Array.from({ length: rounds * optionals.length }).flatMap(() => {
      const count = Draw.chance(random, 0.5) ? optionals.length : Draw.integerBelow(random, optionals.length)
      const args = optionals.slice(0, count).map(drawValue)
      return forms.map((form) => form.replace("…", args.map((each) => `${each}, `).join("")))
    })
  )
  return [...new Set(calls)]
}

/** The values of an optional argument. A value is source text, or an object with optional fields. */
type Optional = ReadonlyArray<string | { readonly [field: string]: Optional }>

/** The forms of a call, in which `…` stands for the optional arguments. `optionalArguments.mjs` defines their variables. */
type Signature = readonly [forms: ReadonlyArray<string>, ...optionals: ReadonlyArray<Optional>]

const ofModule = (name: string, args: string): ReadonlyArray<string> => [
  `fs.${name}Sync(${args})`,
  `called((done) => fs.${name}(${args}done))`,
  `promisify(fs.${name})(${args})`
]

const onPath = (name: string, required: string): ReadonlyArray<string> => [
  ...ofModule(name, `${required}, …`),
  `fs.promises.${name}(${required}, …)`
]

const onDescriptor = (name: string, args: string, method: string = name): ReadonlyArray<string> => [
  ...ofModule(name, `handle.fd, ${args}`),
  `handle.${method}(${args})`
]

const toggle: Optional = ["true", "false"]
const encoding: Optional = [`"utf8"`, `"hex"`]
const mode: Optional = ["0o755"]
const offset: Optional = ["0", "1"]
const length: Optional = ["0", "2"]
const position: Optional = ["-1", "0", "5"]
const size: Optional = ["-1", "0", "3"]
const flag: Optional = [`"a+"`, `"r+"`, `"w+"`]
const ofName: Optional = [`"buffer"`, { encoding: [`"utf8"`, `"buffer"`] }]
const signal: Optional = ["AbortSignal.abort()", "new AbortController().signal"]
const target: Optional = ["buffer", "Buffer.alloc(12)", "new Uint16Array(8)", "(size) => Buffer.alloc(size + 1)"]
const ofRead: Optional = [...encoding, { encoding, flag }, { encoding, buffer: target, signal, unknown: toggle }]
const ofWrite: Optional = [...encoding, { encoding, flag, mode, flush: toggle }, { signal, buffer: target }]
const ofStream = { encoding, flags: flag, start: offset, fd: ["handle", "fs.openSync(file, 'r+')"] }

const signatures: ReadonlyArray<Signature> = [
  [onPath("open", "file").map((call) => `opened(${call})`), flag, mode],
  [["fs.close(fs.openSync(file), …)"], ["() => {}"]],
  [["called((done) => fs.readFile(file, done, …))"], ["undefined"]],
  [onDescriptor("read", "buffer, …"), offset, length, position],
  [onDescriptor("read", "buffer, …"), [{ offset, length, position }]],
  [onDescriptor("read", "…"), [{ buffer: ["buffer"], offset, length, position }]],
  [onDescriptor("readv", "[buffer], …"), position],
  [onDescriptor("write", "buffer, …"), offset, length, position],
  [onDescriptor("write", "buffer, …"), [{ offset, length, position }]],
  [onDescriptor("write", `"4142", …`), position, encoding],
  [onDescriptor("writev", "[buffer, buffer], …"), position],
  [[...onPath("truncate", "file"), ...onDescriptor("ftruncate", "…", "truncate")], size],
  [[...onPath("readFile", "file"), ...onDescriptor("readFile", "…"), "fs.promises.readFile(handle, …)"], ofRead],
  [[...onPath("writeFile", `file, "4142"`), ...onDescriptor("writeFile", `"4142", …`)], ofWrite],
  [[...onPath("appendFile", `file, "4142"`), ...onDescriptor("appendFile", `"4142", …`)], ofWrite],
  [
    [...onPath("stat", "file"), ...onPath("lstat", "file"), ...onDescriptor("fstat", "…", "stat")],
    [{ bigint: toggle, signal }]
  ],
  [[...onPath("stat", "missing"), ...onPath("lstat", "missing")], [{ throwIfNoEntry: toggle }]],
  [onPath("access", "file"), ["fs.constants.R_OK", "fs.constants.X_OK"]],
  [[...onPath("realpath", "file"), ...onPath("mkdtemp", "missing")].map((call) => `typeof await ${call}`), ofName],
  [onPath("readdir", "folder"), [...ofName, { encoding: [`"utf8"`], recursive: toggle, withFileTypes: toggle }]],
  [ofModule("glob", `"fi*", …`), [{ cwd: ["folder"] }]],
  [onPath("mkdir", "missing").map((call) => `typeof await ${call}`), [...mode, { recursive: toggle, mode }]],
  [[...onPath("rm", "file"), ...onPath("rm", "missing")], [{ force: toggle, recursive: toggle }]],
  [onPath("rmdir", "folder"), [{ unknown: toggle }]],
  [onPath("copyFile", "other, file"), ["0", "fs.constants.COPYFILE_EXCL"]],
  [
    onPath("cp", "file, other"),
    [{ force: toggle, errorOnExist: toggle, filter: ["() => false", "() => {}", "() => 1"] }]
  ],
  [
    ["fs.createReadStream(file, …)", "new fs.ReadStream(file, …)", "handle.createReadStream(…)"],
    [...encoding, { ...ofStream, end: ["4"] }]
  ],
  [
    ["fs.createWriteStream(file, …)", "new fs.WriteStream(file, …)", "handle.createWriteStream(…)"],
    [...encoding, { ...ofStream, flush: toggle }]
  ]
]
