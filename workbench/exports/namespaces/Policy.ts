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
} from "../../../src/services/Policy.ts"
export {
  callSchedule,
  DurableTimeout,
  Idempotent,
  idempotent,
  retryForever
} from "../../../src/services/deprecated/InheritedRetries.ts"
export { ShutdownGrace } from "../../../src/services/node/Lifecycle.ts"
export { durably } from "../../../src/services/storage/Durability.ts"
export { retry, within } from "../../../src/services/Time.ts"
export { OutputGrace } from "../../../src/services/transport/Output.ts"
