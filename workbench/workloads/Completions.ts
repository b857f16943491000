/** Maps errors of calls to completions: `fail` if the operation certainly changed nothing, otherwise `info`. */
import type { RpcError } from "../../src/protocol/RpcError.ts"
import type { Completion, Invocation } from "./Workload.ts"
import { answered, type CallError } from "../world/clients/Client.ts"

/**
 * After a definite error, and after any error of an operation that changes nothing (its `f` is in `idempotent`), the
 * operation did not take place. After other errors its outcome is unknown. After `maelstrom.client/with-errors`.
 */
export const withErrors =
  (idempotent: ReadonlySet<string>) =>
  (operation: Invocation, error: CallError): Completion => {
    if (error._tag === "MalformedReply") {
      return exception(error)
    }
    const definite = idempotent.has(operation.f) || error.definite
    return {
      type: definite ? "fail" : "info",
      error:
        error._tag === "Timeout" && error.details[answered] !== true ? "net-timeout" : [errorName(error), error.text]
    }
  }

/** Every error is an exception of the client, and the outcome is unknown. Maelstrom's counters work like this. */
export const exceptions = (_operation: Invocation, error: CallError): Completion =>
  error._tag === "MalformedReply"
    ? exception(error)
    : { type: "info", exception: true, error: `indeterminate: ${errorName(error)}: ${error.text}` }

/** Whether the error of a completion is a timeout, either of the client or of a node that called another node. */
export const isTimeout = (error: unknown): boolean =>
  error === "net-timeout" ||
  (Array.isArray(error) && error[0] === "timeout") ||
  (typeof error === "string" && error.startsWith("indeterminate: timeout: "))

/** Maelstrom's name for an error: its tag in kebab case. */
const errorName = (error: RpcError): string =>
  error._tag === "CustomError"
    ? "unknown"
    : error._tag.replaceAll(/(?<!^)[A-Z]/g, (letter) => `-${letter}`).toLowerCase()

const exception = (error: { readonly text: string }): Completion => ({
  type: "info",
  exception: true,
  error: ["malformed-rpc-response", error.text]
})
