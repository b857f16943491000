/** Flags that several commands share, including the flags of tests. */
import { Effect, Option } from "effect"
import { Argument, type Command, Flag } from "effect/cli"
import { availableParallelism } from "node:os"
import { challenges } from "../../../src/challenges/registry.ts"
import { checked, toggle, whole } from "../../plan/test-flags/Flags.ts"

export * from "../../plan/test-flags/Flags.ts"

/** The values of a command's parameters. */
export type Input<Parameters extends Command.Command.Config> = Command.Command.Config.Infer<Parameters>

/** `--json`. `subject` is what each line of JSON describes, such as `run`; absent if there is only one line. */
export const json = (subject?: string): Flag.Flag<boolean> =>
  toggle("json", `Print only JSON, as one line${subject === undefined ? "" : ` per ${subject}`}`)

/** A path, which is not empty. */
export const path = (name: string, expected: string): Flag.Flag<string> =>
  checked(Flag.String(name), expected, (text) => text !== "")

/** `--out`, a file or a folder. Each command decides whether it is required, and its default. */
export const out = (description: string): Flag.Flag<string> => Flag.withDescription(path("out", "a path"), description)

/** The address of a collector. Traces go to `/v1/traces`, unless it names another path. */
const parseOtlp = (text: string): Option.Option<string> =>
  /^https?:/.test(text) && URL.canParse(text)
    ? Option.some(new URL(text).pathname === "/" ? new URL("/v1/traces", text).href : new URL(text).href)
    : Option.none()

export const otlp: Flag.Flag<Option.Option<string>> = Flag.String("otlp").pipe(
  Flag.filterMap(parseOtlp, () => "the address of a collector, such as http://localhost:4318"),
  Flag.withDescription("Send every message as a span to this OpenTelemetry collector, such as Jaeger"),
  Flag.optional
)

/** The arguments after `--`, for the program under test. */
export const programArguments = (description = "Arguments after -- are passed to the program") =>
  Argument.String("args").pipe(Argument.variadic(), Argument.withDescription(description))

/** The id of one challenge. */
export const challenge = (description: string) =>
  Argument.withDescription(Argument.ChoiceWithValue("challenge", choices), description)

const choices = challenges.map((challenge) => [challenge.id, challenge] as const)

export const cores = whole("cores", { min: 1, max: 1000 }).pipe(
  Flag.withDescription("Number of tests to run at the same time (default: the number of cores)"),
  Flag.withDefault(Effect.sync(availableParallelism))
)

/** An address of this machine, and a port; 0 for any free port. */
export interface HttpAddress {
  readonly host: string
  readonly port: number
}

/** Parses `8080`, which only this machine can reach, or `0.0.0.0:8080`, or `[::]:8080`. */
export const parseHttp = (text: string): Option.Option<HttpAddress> => {
  const [, bracketed, named, port] = /^(?:(?:\[([\da-f:.]+)\]|([\w.-]+)):)?(\d{1,5})$/i.exec(text) ?? []
  return port === undefined || Number(port) > 65_535
    ? Option.none()
    : Option.some({ host: bracketed ?? named ?? "127.0.0.1", port: Number(port) })
}

/** The `--http` of the node at `index`, when several nodes of a machine listen on consecutive ports. */
export const httpOfNode = ({ host, port }: HttpAddress, index: number): string =>
  `${host.includes(":") ? `[${host}]` : host}:${port === 0 ? 0 : port + index}`

export const http = Flag.String("http").pipe(
  Flag.filterMap(parseHttp, () => "a port, such as 8080, or an address and a port, such as 0.0.0.0:8080"),
  Flag.withDescription("Also serve HTTP on this port: 8080 for this machine only, 0.0.0.0:8080 for others too"),
  Flag.optional
)
