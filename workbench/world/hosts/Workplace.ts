/** Where the processes of nodes start, in real time and in lock step. */
import { Context } from "effect"

/** The working directory, and additional variables of the environment. By default both are those of glomers. */
export interface Workplace {
  readonly cwd?: string
  readonly env?: Readonly<Record<string, string>>
  /** Whether `cwd` is empty and is removed after the run, so that no file outlives the run. */
  readonly isIsolated?: boolean
}

export const Workplace = Context.Reference<Workplace>("glomers/world/hosts/Workplace", { defaultValue: () => ({}) })
