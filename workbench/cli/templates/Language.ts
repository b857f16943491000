/**
 * The languages of `glomers init`: the commands that build, test and run a node, and the syntax of its replies.
 *
 * The nodes themselves are in `templates`, one folder per language.
 */
import { Record } from "effect"
import { Echo, UniqueIds } from "../../../src/protocol/WorkloadCalls.ts"

/** The initial value of a reply's field: an empty list, an empty object, or the number 0. */
export type Initial = "list" | "object" | "number"

export interface Language {
  /** The command that runs the node's own tests. */
  readonly test: string
  /** The commands that build the node and run a challenge in simulated time, given the start of its test command. */
  readonly simulated: (test: string) => ReadonlyArray<string>
  /** Whether those commands work only on Linux. */
  readonly needsLinux?: boolean
  /** The command that builds the program, if it has to be built. */
  readonly build?: string
  readonly bin: string
  /** The command that bundles the program for a faster start, and the program that it writes. */
  readonly bundled?: { readonly build: string; readonly bin: string }
  /** The command that builds the program with a race detector, and the program that it builds. */
  readonly withRaceDetector?: { readonly build: string; readonly bin: string }
  /** The patterns of the files that the commands above write, for `.gitignore`. */
  readonly generated: ReadonlyArray<string>
  /** The file with the handlers to fill in. */
  readonly handlers: string
  /** A further item for the list that ends the project's README. */
  readonly advice?: string
  /** The expression for a reply without fields, or with one. */
  readonly reply: (field?: readonly [name: string, value: Initial]) => string
  /** The call that the template answers and the field of its reply. Default: `sample` and `result`. */
  readonly sample?: readonly [type: string, field: string]
  /** The text between two handlers. */
  readonly separator?: string
}

// `--watch` watches the script that starts the classes.
const buildJava = "javac -d classes *.java && touch node"

/** The languages by their names for `--lang`, which are also the names of their folders. */
export const languages = {
  ts: {
    test: "npm test",
    simulated: () => ["npm install", "npm test"],
    build: "npm install",
    bin: "./main.ts",
    bundled: { build: "node bundle.mjs", bin: "bundle/main.mjs" },
    generated: ["/node_modules/", "/bundle/"],
    handlers: "node.ts",
    advice:
      "Node runs the files as they are, so imports of your files end in `.ts`, " +
      "and types need `import type`. `npm run typecheck` finds a missing `type`.",
    reply: (field) =>
      // The only call that every node answers.
      field === undefined ? "{}" : field[0] === Echo.echo.type ? "request" : `{ ${field[0]}: ${json[field[1]]} }`,
    sample: [UniqueIds.generate.type, "id"],
    separator: ","
  },
  js: {
    test: "node --test",
    simulated: (test) => [`${test} --bin ./node.mjs --simulated`],
    bin: "./node.mjs",
    generated: ["/node_modules/"],
    handlers: "node.mjs",
    reply: (field) => (field === undefined ? "{}" : `{ ${field[0]}: ${json[field[1]]} }`)
  },
  python: {
    test: "python3 -m unittest",
    simulated: (test) => [`${test} --bin ./node.py --simulated # needs Linux and a C compiler`],
    needsLinux: true,
    bin: "./node.py",
    generated: ["__pycache__/"],
    handlers: "node.py",
    reply: (field) => (field === undefined ? "{}" : `{"${field[0]}": ${json[field[1]]}}`)
  },
  go: {
    test: "go test",
    simulated: (test) => [
      "GOOS=wasip1 GOARCH=wasm go build -o node.wasm . # Go 1.22 or later",
      `${test} --bin node.wasm`
    ],
    build: "go build -o node .",
    bin: "./node",
    withRaceDetector: { build: "go build -race -o node-race .", bin: "./node-race" },
    generated: ["/node", "/node-race", "/node.wasm"],
    handlers: "main.go",
    reply: (field) => (field === undefined ? "Body{}" : `Body{"${field[0]}": ${go[field[1]]}}`)
  },
  rust: {
    test: "cargo test",
    simulated: (test) => [
      "rustup target add wasm32-wasip1 # once",
      "cargo build --release --target wasm32-wasip1",
      `${test} --bin target/wasm32-wasip1/release/node.wasm`,
      "# With threads or Tokio, on Linux: cargo build --release, then --bin target/release/node --simulated"
    ],
    build: "cargo build --release",
    bin: "target/release/node",
    generated: ["/target/"],
    handlers: "src/main.rs",
    reply: (field) => (field === undefined ? "object([])" : `object([("${field[0]}", ${rust[field[1]]})])`)
  },
  ruby: {
    test: "ruby test_node.rb",
    simulated: (test) => [
      "npm install @ruby/3.4-wasm-wasi # once; optional on Linux",
      `${test} --bin ./node.rb --simulated`
    ],
    bin: "./node.rb",
    generated: ["/node_modules/"],
    handlers: "node.rb",
    reply: (field) => (field === undefined ? "{}" : `{ ${field[0]}: ${json[field[1]]} }`)
  },
  java: {
    test: "javac -d classes *.java && java -cp classes MainTest",
    simulated: (test) => [buildJava, `${test} --bin ./node --simulated # needs Linux and a C compiler`],
    needsLinux: true,
    build: buildJava,
    bin: "./node",
    generated: ["/classes/"],
    handlers: "Main.java",
    reply: (field) => (field === undefined ? "Map.of()" : `Map.of("${field[0]}", ${java[field[1]]})`)
  }
} as const satisfies { readonly [name: string]: Language }

export const languageNames = Record.keys(languages)

type Notation = { readonly [Value in Initial]: string }

const json: Notation = { list: "[]", object: "{}", number: "0" }
const go: Notation = { list: "[]any{}", object: "Body{}", number: "0" }
const rust: Notation = { list: "vec![].into()", object: "object([])", number: "0.into()" }
const java: Notation = { list: "List.of()", object: "Map.of()", number: "0" }
