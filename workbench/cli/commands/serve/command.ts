import { Argument, Command, Flag } from "effect/cli"
import { checked } from "../../command-flags/CommonFlags.ts"

const isPort = (port: number): boolean => port >= 0 && port <= 65_535

export const parameters = {
  store: Argument.String("store").pipe(
    Argument.withDescription("The folder of stored glomers or Maelstrom runs"),
    Argument.withDefault("store")
  ),
  port: checked(Flag.Int("port"), "a port from 0 to 65535, 0 for any that is free", isPort).pipe(
    Flag.withDescription("Port to listen on, 0 for any free port (default: 8080, as in Maelstrom)"),
    Flag.withDefault(8080)
  ),
  host: Flag.String("host").pipe(
    Flag.withDescription(
      "Address to listen on; with 0.0.0.0, anyone who can reach this machine can view runs and start tests"
    ),
    Flag.withDefault("127.0.0.1")
  )
}

export const serve = Command.make("serve", parameters).pipe(
  Command.withDescription("Browse, compare, download and repeat stored runs in a browser"),
  Command.withExamples([
    { command: "glomers serve", description: "Serve the runs in store at http://127.0.0.1:8080" },
    { command: "glomers serve maelstrom/store --port 9000", description: "Serve Maelstrom's runs" }
  ])
)
