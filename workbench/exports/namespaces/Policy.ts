/** The defaults for timeouts and retries. A Layer replaces a default for the whole node. */
export * from "../../../src/services/Policy.ts"
export { durably } from "../../../src/services/storage/Durability.ts"
