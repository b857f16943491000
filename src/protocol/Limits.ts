/**
 * The fixed limits of messages. They are far above what Maelstrom sends. A request past a limit gets an error at
 * once, and the node goes on. The limits of batches, queues and journals are in `services/shared/NodeLimits.ts`.
 */

/** The characters in the JSON text of any message, such as a reply. */
export const maxLineLength: number = 64 << 20

/** The characters in the values that one message carries. The rest of its line is left for the message around them. */
export const maxContentLength: number = maxLineLength - 1_024

/**
 * The characters in a client's request. Its values still fit into a line when a node passes them on, even if each is a
 * number such as `1e20`, which grows to 21 digits.
 */
export const maxRequestLength: number = 32 << 20

/** The JSON values in a client's request, at all levels. A parsed value takes far more memory than its text. */
export const maxRequestValues: number = 1_000_000

/** The nested arrays and objects in a client's value. `JSON.stringify` overflows the stack at some thousand levels. */
export const maxValueDepth: number = 1_000

/** The nested arrays and objects in any other JSON. It is higher, because nodes and services wrap clients' values. */
export const maxJsonDepth: number = 2_000

/** The micro-operations in a transaction. */
export const maxOperations: number = 100_000

/** The elements in all lists that a transaction reads. Each read is a copy, which takes more memory than its text. */
export const maxReadElements: number = 2_000_000

/** The appends in a transaction, for a strategy that reserves a position for each. */
export const maxAppends: number = 1_000
