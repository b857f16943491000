import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { same } from "../../data/JsonValue.ts"
import { explain } from "../support/explain/mistakes.ts"

const busy = {
  nodeCount: 4,
  concurrency: 32,
  rate: 1000,
  timeLimit: "3 seconds",
  latency: "20 millis",
  latencyDist: "exponential"
} as const

/**
 * The last write to a key that undid a commit before the wrong list read that key. The write `isDeliberate` if its node
 * had written or read the replaced value. Such a write is no lost update, so it need not be a cause.
 */
const guiltyWrite = ({ history, journal, originNanos = 0 }, { committed, entry, key: log, node }, key: string) => {
  const arrived = journal
    .filter(({ event }) => event === "recv")
    .map(({ message: { body, dest, src }, timeNanos }) => ({ at: timeNanos - originNanos, body, dest, src }))
  const before = arrived.filter(({ at }) => at <= history[entry].time)
  const list = before.findLast(({ body, src }) => src === node && body.type === "list_committed_offsets_ok")
  const read = before.findLastIndex(({ body }) => body.client === list.dest && body.key === key)
  const writes = arrived.slice(0, read).filter(({ body }) => body.type === "write" && body.key === key)
  const last = writes.findLastIndex(({ body }) => body.commits[log] >= Number(committed))
  const [replaced, guilty] = [writes[last], writes[last + 1]]
  const asked = new Set(
    before.filter(({ body, src }) => src === guilty.src && body.key === key).map(({ body }) => body.msg_id)
  )
  const hasRead = before.some(
    ({ at, body, dest }) =>
      at < guilty.at && dest === guilty.src && asked.has(body.in_reply_to) && same(body.value, replaced.body.value)
  )
  const hasWritten = writes
    .slice(0, last + 1)
    .some(({ body, src }) => src === guilty.src && same(body.value, replaced.body.value))
  return { node: guilty.src, at: guilty.at, isDeliberate: hasRead || hasWritten }
}

it.effect.each(["keys", "object", "nested", "text"])(
  "a lost commit is blamed on the write that undid it, if the commits are stored as %s",
  (form) =>
    Effect.gen(function* () {
      let blamed = 0
      for (const seed of ["1", "3", "5"]) {
        const { all, record } = yield* explain(`overwrites-commits ${form}`, "kafka", { ...busy, seed })
        for (const { cause, finding } of all.filter(({ name }) => name.endsWith("-commit"))) {
          const key = form === "keys" ? `commit_${finding.key}` : "commits"
          const { at, isDeliberate, node } = guiltyWrite(record, finding, key)
          if (cause !== undefined || !isDeliberate) {
            blamed++
            const named = cause?.kind === "overtaken-write" ? cause.older : cause?.newer
            assert.deepStrictEqual([cause?.key, named?.node, named?.at], [`"${key}"`, node, at], `seed ${seed}`)
          }
        }
      }
      assert.isAbove(blamed, 1)
    })
)
