/**
 * The parts of the library that some solutions need, but that the package does not export. They may change in any
 * release. Each `simple.ts` and the defaults of challenges 1 to 4 and 6a need nothing from here.
 */

// JSON, its length, and the limits of the protocol
export { canonicalText, isList, parseJson } from "./protocol/Json.ts"
export { estimateLength, isLongerThan } from "./protocol/JsonText.ts"
export { maxAppends, maxContentLength, maxReadElements } from "./protocol/Limits.ts"

// Further schemas of the workloads
export { ClientKeyValue } from "./protocol/Services.ts"
export { CompletedListOperation, ListOperation } from "./protocol/WorkloadCalls.ts"

// The parts from which `Policy` builds its schedules of retries
export { after, backOff, unlessInvalid, upToWaitTimeout } from "./services/Policy.ts"
export { retryAfterError } from "./services/Time.ts"

// Restarts, of a node and of its stores
export { startedAt } from "./services/shared/Incarnation.ts"
export { Reconnections } from "./services/kv/Store.ts"

// The limits of messages, queues and waits
export * as Deadlines from "./services/Deadlines.ts"
export * as MessageBudget from "./services/shared/MessageBudget.ts"
export { NodeLimits } from "./services/shared/NodeLimits.ts"
export * as Quota from "./services/shared/Quota.ts"

// State on the node's disk
export { launch } from "./services/node/launch.ts"
export type { DurabilityLevel } from "./services/storage/Durability.ts"

// Hashes
export { fnv1a, murmurMix } from "./services/shared/hash.ts"
