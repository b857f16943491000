/** Watches the real timers and I/O that a run starts, because they can wake a test that only seems to hang. */
import { createHook } from "node:async_hooks"
import { setTimeout } from "node:timers/promises"
import { isRequest, realMillis, type Resource } from "./RealWork.ts"

export interface PendingWork {
  /** Waits for the end of all work. Returns false if some work is still pending after `millis`. */
  readonly endsWithin: (millis: number) => Promise<boolean>
  readonly close: () => void
}

export const watch = (): PendingWork => {
  const works = new Map<number, { readonly type: string; readonly resource: Resource }>()
  const hook = createHook({
    init: (id, type, _trigger, resource: Resource) => {
      if (type !== "PROMISE" && !(type === "Timeout" && isReporting())) {
        works.set(id, { type, resource })
      }
    },
    after: (id) => {
      const work = works.get(id)
      if (work !== undefined && isRequest(work)) {
        works.delete(id)
      }
    }
  }).enable()
  const isBusy = (): boolean =>
    [...works.values()].some(
      (work) => isRequest(work) || (work.resource._destroyed !== true && work.resource.hasRef?.() === true)
    )
  return {
    endsWithin: async (millis) => {
      const endMillis = realMillis() + millis
      do {
        // oxlint-disable-next-line no-await-in-loop -- A timer that is cleared reports nothing, so this loop polls.
        await setTimeout(1, undefined, { ref: false })
      } while (isBusy() && realMillis() < endMillis)
      return !isBusy()
    },
    close: () => void hook.disable()
  }
}

/** Vitest delays its reports with a timer. Waiting for that timer would slow a search down. */
const isReporting = (): boolean => new Error("A timer starts").stack?.includes("updateSuiteHookState") === true
