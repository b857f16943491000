/** The defaults for timeouts and retries. A Layer replaces a default for the whole node. */
export {
  callSchedule,
  DurableTimeout,
  Idempotent,
  idempotent,
  OutputGrace,
  ReadRetry,
  Resend,
  retry,
  RetryForever,
  retryForever,
  RpcTimeout,
  ShutdownGrace,
  UpdateRetry,
  whileUnavailable,
  within
} from "../../../src/services/Policy.ts"
export { durably } from "../../../src/services/storage/Durability.ts"
