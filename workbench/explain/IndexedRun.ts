/** A finished test, indexed for the search for evidence. */
import type { Crash } from "../world/disk/SimulatedDisk.ts"
import type { Cause } from "../checkers/findings/Cause.ts"
import { allNodes, type Call, calls, type ClientBinding, type History, nodeName } from "../record/History.ts"
import { canonical } from "../data/JsonValue.ts"
import * as FaultsInForce from "../record/FaultsInForce.ts"
import type { Faults } from "../world/network/Fate.ts"
import type { Journal } from "../record/Journal.ts"
import { isClient } from "../record/isClient.ts"
import type { Access } from "../world/stores/Accesses.ts"
import type { AnyWorkload, Written } from "../workloads/Workload.ts"
import { counterparts, exchanges, pair, type RawTransfer } from "../record/Transfers.ts"

/** The test in which the anomalies were found. */
export interface Setting extends ClientBinding {
  readonly workload: Pick<AnyWorkload, "setup" | "written" | "rewritten" | "added">
  readonly history: History
  /** The messages, unless the history was saved without them. */
  readonly journal?: Journal
  /** The journal's time at which the history begins. */
  readonly originNanos?: number
  /** Faults of the network during the whole test, which no entry of the history names. */
  readonly faults?: Faults
  /** The records of simulated disks and stores, see `TestRecord`. */
  readonly disks?: { readonly [node: string]: ReadonlyArray<Crash> }
  readonly accesses?: ReadonlyArray<Access>
}

/**
 * A cause with its proof: messages, the decisive one last, and further operations. If the reason `explainsAll`,
 * other messages about the values concerned are irrelevant.
 */
export interface Reason {
  readonly cause: Cause
  readonly messages: ReadonlyArray<RawTransfer>
  readonly calls?: ReadonlyArray<Call>
  readonly explainsAll?: true
}

export type Run = ReturnType<typeof index>

export const index = (setting: Setting) => {
  const { faults, history, journal = [], originNanos = 0, workload } = setting
  const transfers = pair(journal, originNanos)
  const all = calls(history)
  const exchange = exchanges(setting, transfers, all)
  const culprits = FaultsInForce.culprits(history, faults)
  const byEntry = new Map<number, Call>()
  const byValue = new Map<string, Call>()
  for (const call of all) {
    byEntry.set(call.invocation.index, call).set(call.completion?.index ?? -1, call)
    for (const { key, value } of workload.written?.(call.invocation) ?? []) {
      byValue.set(canonical([key, value]), call)
    }
  }
  return {
    ...setting,
    /** In order of sending. */
    transfers,
    nodes: allNodes(setting),
    calls: all,
    exchange,
    counterpart: counterparts(transfers),
    crashes: FaultsInForce.crashes(history),
    faultsIn: FaultsInForce.make(history, faults),
    callAt: (entry: number): Call | undefined => byEntry.get(entry),
    writerOf: ({ key, value }: Written): Call | undefined => byValue.get(canonical([key, value])),
    nodeOf: ({ invocation }: Call): string => nodeName(invocation, setting),
    requestOf: (call: Call): RawTransfer | undefined => exchange(call).find(({ message }) => isClient(message.src)),
    /** The fault that dropped a message, if any. */
    culpritOf: ({ message: { dest, src }, loss, received, sent }: RawTransfer) =>
      received === undefined ? culprits(src, dest, sent, loss) : undefined
  }
}
