/** Elapsed time and schedules on the monotonic clock. Unlike the wall clock, it is never set back. */
export { monotonic, nowMillis } from "../Time.ts"
