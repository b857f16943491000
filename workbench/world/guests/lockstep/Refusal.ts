/** Says why a running node cannot go on in lock step, and what works instead. */
import { basename } from "node:path"
import { timeStandsStill } from "../../hosts/NodeFailed.ts"
import * as Usage from "./Usage.ts"

export interface Refusal {
  /** Completes a sentence that begins with the node's name. */
  readonly how: string
  /** What to change in the program, if that is known. */
  readonly remedy?: string
}

export const ofChild: Refusal = {
  how: "started a child process, which would run in real time",
  remedy:
    "if the child builds or starts the node, build first and pass the node itself as --bin; otherwise use a thread"
}

/** A call that the library has refused, see `refuse` in `native/lockstep.h`. */
export const ofCall = (kind: string, call: string): Refusal => {
  switch (kind) {
    case "child":
      return ofChild
    case "thread":
      return { how: `called ${call}, whose thread would run in real time`, remedy: "use pthread_create" }
    case "timer":
      return {
        how: `called ${call}, whose timer would run in real time`,
        remedy: "if your own code sets that timer, sleep in a thread instead"
      }
    default:
      return { how: `called ${call}, which is not simulated` }
  }
}

export const ofBlocking = (call: string | undefined): Refusal => ({
  how: `is blocked in a call that is not simulated${call ? ` (the system call ${call})` : ""}, ${timeStandsStill}`
})

export const ofComputing = (millis: number): Refusal => ({
  how: `has computed for ${millis / 1000} s without waiting, ${timeStandsStill}`,
  remedy: "the usual cause is a loop that polls a variable or a channel: wait or sleep in it"
})

/** What happened and what to do. If a runtime or a build tool is the cause, the advice does not blame the node. */
export const explain = ({ how, remedy }: Refusal, { processes }: Usage.Usage): [how: string, wayOut: string] => {
  const runtime = processes.map(({ pid }) => runtimeOf(pid)).find(Boolean)
  if (runtime !== undefined) {
    return [how, `the runtime of ${runtime} works only as processes: ${asProcesses}`]
  }
  const advice = processes.map(({ pid }) => withoutTool(pid)).find(Boolean) ?? remedy
  return [how, advice === undefined ? asProcesses : `${advice}, or ${asProcesses}`]
}

/** Whether a command starts a runtime that does not work in lock step. */
export const needsProcesses = (command: string): boolean => runtimes.some(({ commands }) => commands.includes(command))

const asProcesses = "run it without --simulated"

/** A built program has a runtime's mark in its file, or in the name of a library. */
const runtimes = [
  { name: ".NET", commands: ["dotnet"], mark: /libcoreclr\.so|DOTNET_GCHeap/ },
  { name: "Bun", commands: ["bun", "bunx"], mark: /\/\$bunfs\/root/ },
  { name: "Erlang and Elixir", commands: ["erl", "escript", "elixir", "mix"], mark: /\/beam\.smp$/m },
  { name: "Haskell", commands: ["runghc", "runhaskell", "cabal", "stack"], mark: /libHSrts|GHC RTS/ }
]

const runtimeOf = (pid: number): string | undefined => {
  const command = basename(Usage.commandOf(pid)[0] ?? "")
  const texts = [Usage.read(`/proc/${pid}/maps`), Usage.read(`/proc/${pid}/exe`)]
  return runtimes.find(({ commands, mark }) => commands.includes(command) || texts.some((text) => mark.test(text)))
    ?.name
}

/** How to start the node directly, if this process is a tool that would build or start it. */
const withoutTool = (pid: number): string | undefined => {
  const [command = "", ...args] = Usage.commandOf(pid)
  switch (basename(command)) {
    case "cargo":
      return withoutCargo(args, Usage.read(`/proc/${pid}/cwd/Cargo.toml`))
    case "uv":
      return withoutUv(args)
    default:
      return undefined
  }
}

const withoutCargo = (args: ReadonlyArray<string>, manifest: string): string => {
  const isRelease = args.includes("--release") || args.includes("-r")
  const names = [...manifest.matchAll(/^\[+(?:package|bin)\]+[^[]*?^name *= *"(.+?)"/gm)]
  const name = /--bin[ =](\S+)/.exec(args.join(" "))?.[1] ?? names.at(-1)?.[1] ?? "<name>"
  const [build, folder] = isRelease ? ["cargo build --release", "release"] : ["cargo build", "debug"]
  return `Cargo itself cannot run in simulated time: run ${build} and pass --bin target/${folder}/${name}`
}

const withoutUv = (args: ReadonlyArray<string>): string => {
  const start = args.findIndex((arg) => arg.endsWith(".py"))
  const script = start < 0 ? ["<script>"] : args.slice(start)
  const scope = args.includes("--script") ? ` --script ${script[0]}` : ""
  return (
    `uv itself cannot run in simulated time: install any dependencies with uv sync${scope} and pass ` +
    `--bin "$(uv python find${scope})" -- ${script.join(" ")}`
  )
}
