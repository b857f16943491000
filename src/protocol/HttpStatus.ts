/** The HTTP statuses with which a node reports its errors. A client knows a node's error by this pair of numbers. */

/**
 * The status for an error code. After 4xx, 501, 502 and 503, the request had no effect, and after 503 it can be sent
 * again. After 500 and 504, the outcome is unknown.
 */
export const ofCode = (code: number): number => statuses.find(({ codes }) => codes.includes(code))?.status ?? 500

const statuses = [
  { status: 400, codes: [12] },
  { status: 404, codes: [20] },
  { status: 409, codes: [14, 21, 22, 30] },
  { status: 501, codes: [10] },
  { status: 502, codes: [1] },
  { status: 503, codes: [11] },
  { status: 504, codes: [0] }
]

/** A node's HTTP server refuses these requests itself, with a more exact status than that of their code. */
export const refusals = {
  forbidden: { status: 403, code: 10 },
  noSuchCall: { status: 404, code: 10 },
  tooLarge: { status: 413, code: 12 }
} as const

/** Whether a node sends an error of this code with this status. */
export const fits = (status: number, code: number): boolean =>
  status === ofCode(code) ||
  Object.values(refusals).some((refusal) => refusal.status === status && refusal.code === code)
