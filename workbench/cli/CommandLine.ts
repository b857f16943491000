/**
 * The `glomers` command line: all commands, parsed by effect/cli, and the messages for invalid arguments.
 *
 * Exit codes: 0, success, and everything checked is valid; 1, something checked is invalid; 2, the command could not
 * run, or a run has no verdict; 130, interrupted; 141, stdout was closed.
 */
import { Console, Effect, Option } from "effect"
import { type CliError, CliOutput, Command, type HelpDoc } from "effect/cli"
import { oneLine } from "../plan/CannotRun.ts"
import { nearest } from "../plan/nearest.ts"
import { bridge } from "./commands/bridge/command.ts"
import { call } from "./commands/call/command.ts"
import { check } from "./commands/check/command.ts"
import { cluster, remove, up } from "./commands/cluster/command.ts"
import { compare } from "./commands/compare/command.ts"
import { grade } from "./commands/grade/command.ts"
import { doc } from "./commands/doc/command.ts"
import { explore } from "./commands/explore/command.ts"
import { init } from "./commands/init/command.ts"
import { learn } from "./commands/learn/command.ts"
import { list } from "./commands/list/command.ts"
import { maelstrom } from "./commands/maelstrom/command.ts"
import { node } from "./commands/node/command.ts"
import { open } from "./commands/open/command.ts"
import { pinpoint } from "./commands/pinpoint/command.ts"
import { play } from "./commands/play/command.ts"
import { type Arguments, parsable } from "../plan/test-flags/Arguments.ts"
import { asItIs } from "./process/runMain.ts"
import { warnIfStale } from "./process/warnIfStale.ts"
import { version } from "../plan/Version.ts"
import { replay } from "./commands/replay/command.ts"
import { serve } from "./commands/serve/command.ts"
import { services } from "./commands/services/command.ts"
import { shrink } from "./commands/shrink/command.ts"
import { sweep } from "./commands/sweep/command.ts"
import { test } from "./commands/test/command.ts"
import { thread } from "./commands/thread/command.ts"
import { worker } from "./commands/worker/command.ts"
import * as Help from "./Help.ts"

/**
 * Runs a command line. Invalid arguments are reported on stderr, one per line, since the stdout of a node belongs to
 * the protocol.
 */
export const run = (args: Arguments) =>
  Command.runWith(glomers, { version })(parsable(args)).pipe(Effect.provide(presenterOf(args)))

/** Attaches a command's code, which is loaded only when the command runs, so that nodes and `--help` start quickly. */
const runs = <Name extends string, Input, E, R>(
  command: Command.Command<Name, Input>,
  load: () => Promise<(input: Input) => Effect.Effect<unknown, E, R>>
) =>
  Command.withHandler(command, (input) =>
    Effect.flatMap(Effect.promise(load), (run) => Effect.asVoid(run(input)))
  ).pipe(Command.provideEffectDiscard(warnIfStale))

const glomers = Command.make("glomers").pipe(
  Command.withDescription(
    "Solutions to the Gossip Glomers challenges in TypeScript and Effect, and a workbench that tests\n" +
      "  these nodes or yours, in any language, as Maelstrom does.\n" +
      "  Start with `glomers test all`, or write your own node with `glomers init 3b my-node --lang python`"
  ),
  Command.withSubcommands([
    {
      group: "Start",
      commands: [
        runs(learn, async () => (await import("./commands/learn/openSite.ts")).openSite),
        runs(init, async () => (await import("./commands/init/writeNode.ts")).writeNode),
        Command.provideEffectDiscard(list, warnIfStale),
        runs(doc, async () => (await import("./commands/doc/printTopics.ts")).printTopics)
      ]
    },
    {
      group: "Test",
      commands: [
        runs(test, async () => (await import("./commands/test/testCluster.ts")).testHereOrOnCluster),
        runs(play, async () => (await import("./commands/play/playCluster.ts")).playCluster),
        runs(compare, async () => (await import("./commands/compare/compareStrategies.ts")).compareStrategies),
        runs(grade, async () => (await import("./commands/grade/gradePrograms.ts")).gradePrograms),
        runs(explore, async () => (await import("./commands/explore/exploreChallenge.ts")).exploreChallenge),
        runs(sweep, async () => (await import("./commands/sweep/runSweep.ts")).runSweep),
        runs(maelstrom, async () => (await import("./commands/maelstrom/runMaelstrom.ts")).runMaelstrom),
        node
      ]
    },
    {
      group: "Inspect a run",
      commands: [
        runs(open, async () => (await import("./commands/open/openReport.ts")).openReport),
        runs(serve, async () => (await import("./commands/serve/serveStore.ts")).serveStore),
        runs(replay, async () => (await import("./testing/replayRun.ts")).replayRun),
        runs(check, async () => (await import("./commands/check/checkHistory.ts")).checkHistory),
        runs(shrink, async () => (await import("./commands/shrink/shrinkRun.ts")).shrinkRun),
        runs(pinpoint, async () => (await import("./commands/pinpoint/pinpointRun.ts")).pinpointRun)
      ]
    },
    {
      group: "Clusters",
      commands: [
        Command.withSubcommands(cluster, [
          runs(up, async () => (await import("./commands/cluster/startCluster.ts")).startCluster),
          remove
        ]),
        runs(call, async () => (await import("./commands/call/callNode.ts")).callNode),
        runs(bridge, async () => (await import("./commands/bridge/bridgeProgram.ts")).bridgeProgram),
        services,
        runs(worker, async () => (await import("./commands/worker/runWorker.ts")).runWorker)
      ]
    },
    runs(thread, async () => (await import("./commands/thread/runThread.ts")).runThread)
  ])
)

const presenterOf = (args: Arguments) =>
  CliOutput.layerPresenter({
    present: (event) =>
      event._tag === "InvalidInvocation"
        ? Effect.forEach(
            new Set(event.errors.map((error) => problemOf(error, event.helpDoc, args))),
            (problem) => Console.error(`${event.commandPath.join(" ")}: ${problem} (see --help)`),
            { discard: true }
          )
        : asItIs(presentHelp(event, args.includes("--all")))
  })

const presentHelp = Effect.fnUntraced(function* (event: CliOutput.Presenter.Event, showsAll: boolean) {
  yield* event._tag === "Help"
    ? Console.log(Help.format(yield* CliOutput.Formatter, event.commandPath, event.helpDoc, showsAll))
    : CliOutput.defaultPresenter.present(event)
})

/** Describes the error, and suggests the name that was probably meant. */
const problemOf = (
  error: CliError.CliError,
  { args, flags, globalFlags = [] }: HelpDoc.HelpDoc,
  typed: Arguments
): string => {
  if (error._tag === "UnknownSubcommand") {
    const [meant] = error.suggestions
    return `there is no command ${error.subcommand}${meant === undefined ? "" : `, did you mean ${meant}?`}`
  }
  if (error._tag === "MissingOption") {
    return missing(error, error.option, flags)
  }
  if (error._tag === "MissingArgument") {
    return missing(error, error.argument, args)
  }
  if (error._tag !== "UnrecognizedOption") {
    return oneLine(error.message)
  }
  // See `explicit` in Arguments.ts.
  const option = error.option.replace(/^---/, "-")
  const turnedOff = option.replace(/^--/, "--no-")
  const given = typed.includes(turnedOff) ? turnedOff : option
  const meant = nearest(
    given,
    [...flags, ...globalFlags].map(({ name }) => name)
  )
  return `there is no flag ${given}${meant === undefined ? "" : `, did you mean --${meant}?`}`
}

/** Names the missing parameter with its description, which lists the choices of a flag. */
const missing = (
  { message }: CliError.CliError,
  name: string,
  parameters: ReadonlyArray<HelpDoc.FlagDoc | HelpDoc.ArgDoc> = []
): string => {
  const description = parameters.find((parameter) => parameter.name === name)?.description ?? Option.none()
  return oneLine([message, ...Option.toArray(description)].join(". "))
}
