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
} from "../services/Policy.ts"
export { ShutdownGrace } from "../services/node/Lifecycle.ts"
export { durably } from "../services/storage/Durability.ts"
export { retry, within } from "../services/Time.ts"
export { OutputGrace } from "../services/transport/Output.ts"
export { callSchedule, DurableTimeout, Idempotent, idempotent, retryForever } from "../deprecated/InheritedRetries.ts"
