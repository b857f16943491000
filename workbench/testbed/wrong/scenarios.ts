/** All broken nodes, each with the test that finds it. */
import { broadcast, growOnlySet } from "./broadcast.ts"
import type { Trial } from "./BrokenNode.ts"
import { counter, staleCounter, storedCounter, subtractingCounter } from "./counter.ts"
import { echo } from "./echo.ts"
import { durableLog, kafka } from "./kafka.ts"
import { lists, listsAtReadCommitted } from "./lists.ts"
import { readCommitted, readUncommitted, snapshotIsolation, strictSerializable } from "./registers.ts"
import { causal, converging, monotonicAtomicView, readAtomic } from "./weaklyConsistentRegisters.ts"
import { copies, primary } from "./replicatedRegisters.ts"
import { storedBroadcast } from "./storedBroadcast.ts"
import { store } from "./store.ts"
import { steppingClocks, uniqueIds } from "./uniqueIds.ts"

export const scenarios: ReadonlyArray<Trial> = [
  echo,
  uniqueIds,
  steppingClocks,
  broadcast,
  storedBroadcast,
  growOnlySet,
  counter,
  subtractingCounter,
  storedCounter,
  staleCounter,
  kafka,
  durableLog,
  readUncommitted,
  readCommitted,
  snapshotIsolation,
  strictSerializable,
  copies,
  primary,
  converging,
  monotonicAtomicView,
  readAtomic,
  causal,
  store,
  lists,
  listsAtReadCommitted
]
