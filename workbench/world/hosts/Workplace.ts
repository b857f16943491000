/** Where the processes of nodes start, in real time and in lock step. */
import { Context } from "effect"

/** The working directory, and additional variables of the environment. By default both are those of glomers. */
export interface Workplace {
  readonly cwd?: string
  readonly env?: Readonly<Record<string, string>>
}

export const Workplace = Context.Reference<Workplace>("glomers/world/hosts/Workplace", { defaultValue: () => ({}) })
