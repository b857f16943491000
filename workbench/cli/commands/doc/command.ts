import { Argument, Command } from "effect/cli"
import * as CommonFlags from "../../command-flags/CommonFlags.ts"

export const parameters = {
  topic: Argument.String("topic").pipe(
    Argument.withDescription(
      "protocol, errors, a service, a workload, or a challenge's id; omit it to list all topics"
    ),
    Argument.optional
  ),
  jsonSchema: CommonFlags.toggle("json-schema", "Print only a JSON Schema of the messages")
}

export const doc = Command.make("doc", parameters).pipe(
  Command.withDescription("Show the protocol's messages, errors and services, with an example of each"),
  Command.withExamples([
    { command: "glomers doc protocol", description: "Show the format of messages" },
    { command: "glomers doc 3b", description: "Show a challenge and its messages" },
    { command: "glomers doc seq-kv", description: "Show the requests of a store" },
    { command: "glomers doc kafka --json-schema", description: "Print the messages as a JSON Schema" }
  ])
)
