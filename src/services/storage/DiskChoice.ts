/** Decides a node's level of durability and its folder from its flags, in the same way for every command. */
import type { DurabilityLevel } from "./Durability.ts"

export interface DiskChoice {
  readonly level: DurabilityLevel
  /** Where the node stores its data: in `--data-dir`, in the usual folder of its cluster, or nowhere. */
  readonly folder: "named" | "usual" | "none"
  /** Why the node cannot start with these flags. */
  readonly problem: string | undefined
  /** A sentence for each flag that is without effect. */
  readonly remarks: ReadonlyArray<string>
}

/** A strategy or a program. */
export interface Subject {
  readonly name: string
  /** The levels that it implements. Without this field, it always runs at `memory`. */
  readonly levels?: ReadonlyArray<DurabilityLevel> | undefined
}

export interface Flags {
  readonly durability?: DurabilityLevel | undefined
  readonly dataDir?: string | undefined
  /** Whether the node has a folder without `--data-dir`, as it has in a cluster on NATS. */
  readonly hasUsualFolder?: boolean | undefined
}

/** A folder implies `synced`, unless the flags name another level. A level that is not implemented has no effect. */
export const make = ({ levels, name }: Subject, { dataDir, durability, hasUsualFolder }: Flags): DiskChoice => {
  const implemented = levels ?? ["memory"]
  const isIdle = durability !== undefined && !implemented.includes(durability)
  const offered = dataDir !== undefined ? "named" : hasUsualFolder ? "usual" : "none"
  const canStore = implemented.includes("synced")
  const level = (isIdle ? undefined : durability) ?? (canStore && offered !== "none" ? "synced" : "memory")
  const detail = levels === undefined ? "" : ` ${durability} (it implements ${levels.join(" and ")})`
  return {
    level,
    folder: level === "synced" ? offered : "none",
    problem: level === "synced" && offered === "none" ? "--durability synced requires --data-dir" : undefined,
    remarks: [
      ...(isIdle ? [`without effect on ${name}: --durability${detail}`] : []),
      ...(offered === "named" && level !== "synced"
        ? [`${name} stores nothing in --data-dir${canStore ? ` with --durability ${level}` : ""}`]
        : [])
    ]
  }
}
