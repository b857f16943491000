import { Argument, Command } from "effect/cli"
import * as CommonFlags from "../flags/CommonFlags.ts"

export const parameters = {
  topic: Argument.String("topic").pipe(
    Argument.withDescription(
      "protocol, errors, a service, a workload, or a challenge's id; without one, all are listed"
    ),
    Argument.optional
  ),
  jsonSchema: CommonFlags.toggle("json-schema", "Print the messages as a JSON Schema, and nothing else")
}

export const doc = Command.make("doc", parameters).pipe(
  Command.withDescription("Show the protocol's messages, errors and services, with an example of each"),
  Command.withExamples([
    { command: "glomers doc protocol", description: "What a node reads and writes" },
    { command: "glomers doc 3b", description: "What a challenge asks, and its messages" },
    { command: "glomers doc seq-kv", description: "How to use a service" },
    { command: "glomers doc kafka --json-schema", description: "The same for programs" }
  ])
)
