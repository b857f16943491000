/** The named schedules of calls, and their settings. A Layer replaces a setting for the whole node. */
export {
  ReadRetry,
  Resend,
  resendUntilAnswered,
  resendUntilTimeout,
  type Retry,
  retryAfterConflict,
  RetryForever,
  retryUntilSuccess,
  retryWhileUnavailable,
  RpcTimeout,
  sendOnce,
  UpdateRetry,
  WaitTimeout,
  whileUnavailable
} from "../Policy.ts"
export { ShutdownGrace } from "../node/Lifecycle.ts"
export { durably } from "../storage/Durability.ts"
export { retry, within } from "../Time.ts"
export { OutputGrace } from "../transport/Output.ts"
export { callSchedule, DurableTimeout, Idempotent, idempotent, retryForever } from "../deprecated/InheritedRetries.ts"
