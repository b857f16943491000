import { Effect } from "effect"
import { Kafka } from "../../../../../src/protocol/WorkloadCalls.ts"
import { answering } from "../../workloads/testRun.ts"

/** Answers the requests of the kafka workload from perfect logs, except that it hides the newest records. */
export const testLogs = ({ hidden = 0 } = {}) => {
  const logs = new Map<string, Array<readonly [offset: number, message: unknown]>>()
  const committed = new Map<string, number>()
  const recordsFrom = (key: string, offset: number) => (logs.get(key) ?? []).slice(offset)

  const send = answering(Kafka.send, ({ key, msg }) =>
    Effect.sync(() => {
      const log = logs.get(key) ?? []
      logs.set(key, log)
      return { offset: log.push([log.length, msg]) - 1 }
    })
  )
  const poll = answering(Kafka.poll, ({ offsets }) =>
    Effect.sync(() => ({
      msgs: Object.fromEntries(
        Object.entries(offsets).flatMap(([key, offset]) => {
          const records = recordsFrom(key, offset).filter(([place]) => place < logs.get(key)!.length - hidden)
          return records.length === 0 ? [] : [[key, records]]
        })
      ) as (typeof Kafka.poll.reply.Type)["msgs"]
    }))
  )
  const commit = answering(Kafka.commit_offsets, ({ offsets }) =>
    Effect.sync(() => {
      for (const [key, offset] of Object.entries(offsets)) {
        committed.set(key, Math.max(committed.get(key) ?? 0, offset))
      }
      return {}
    })
  )
  const list = answering(Kafka.list_committed_offsets, ({ keys }) =>
    Effect.sync(() => ({
      offsets: Object.fromEntries(
        keys.flatMap((key) => (committed.has(key) ? [[key, committed.get(key)!] as const] : []))
      )
    }))
  )
  return { logs, committed, answers: [send, poll, commit, list] }
}
