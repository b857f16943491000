import { Schedule } from "effect"
import type { RpcError } from "../protocol/RpcError.ts"

/** Continues a schedule of retries only while the error is `TemporarilyUnavailable`, which is definite. */
export const whileUnavailable = <Output>(schedule: Schedule.Schedule<Output>): Schedule.Schedule<Output, RpcError> =>
  schedule.pipe(
    Schedule.setInputType<RpcError>(),
    Schedule.while(({ input }) => input._tag === "TemporarilyUnavailable")
  )
