/** Looks up challenges and strategies by name. Errors list the valid names. */
import { Effect, Option } from "effect"
import type { Challenge, Strategy } from "../../src/challenges/Challenge.ts"
import { defaultStrategy, findStrategy, offered } from "../../src/challenges/Challenge.ts"
import { challenges, find, ids } from "../../src/challenges/registry.ts"
import { officialChallenges } from "./Challenges.ts"
import * as DiskChoice from "../../src/services/storage/DiskChoice.ts"
import type { DurabilityLevel } from "../../src/services/storage/Storage.ts"
import { type CannotRun, cannotRun } from "./CannotRun.ts"

/**
 * The challenges of Gossip Glomers for `all`, and Maelstrom's other workloads as well for `everything`; undefined for
 * any other word.
 */
export const several = (word: string): ReadonlyArray<Challenge> | undefined =>
  word === "all" ? officialChallenges : word === "everything" ? challenges : undefined

/** Whether a word names one challenge or several. */
export const exists = (word: string): boolean => (find(word) ?? several(word)) !== undefined

/** Describes the valid arguments of commands that accept one or several challenges. */
export const idsOrSeveral = (): string => ["all", "everything", ...ids].join(", ")

const missing = cannotRun(`expected a challenge, one of: ${idsOrSeveral()}`)

const unknown = (id: string): CannotRun => {
  const ofWorkload = challenges.filter(({ workload }) => workload === id).map((challenge) => challenge.id)
  return cannotRun(
    ofWorkload.length === 0
      ? `there is no challenge ${id}, expected one of: ${idsOrSeveral()}`
      : `${id} is a workload, expected one of its challenges: ${ofWorkload.join(", ")}; or -w ${id} with --bin`
  )
}

/** Finds a challenge by id. Fails with `CannotRun` if it does not exist, or is missing. */
export const challenge = Effect.fnUntraced(function* (id: string | null | undefined) {
  return id === null || id === undefined ? yield* missing : (find(id) ?? (yield* unknown(id)))
})

export interface NamedStrategy extends Strategy {
  readonly name: string
}

/** Finds a strategy by name; without a name, the default. Fails with `CannotRun` if it does not exist. */
export const strategy = Effect.fnUntraced(function* (
  challenge: Challenge,
  name: string = defaultStrategy(challenge)
): Effect.fn.Return<NamedStrategy, CannotRun> {
  const found = findStrategy(challenge, name)
  if (found === undefined) {
    const names = Object.keys(offered(challenge)).join(", ")
    return yield* cannotRun(`challenge ${challenge.id} has no strategy ${name}, expected one of: ${names}`)
  }
  return { ...found, name }
})

export interface Chosen {
  readonly challenge: Challenge
  readonly strategy: NamedStrategy
}

/**
 * The challenge of this id with the given strategy; or {@link several}, each with its default. Fails with `CannotRun`
 * if no challenge has the id, or if several are named with a flag of `ofOne`, which requires a single challenge.
 */
export const choose = Effect.fnUntraced(function* (
  id: string | undefined,
  ofOne: { readonly [flag: string]: unknown; readonly "--strategy"?: string | undefined }
): Effect.fn.Return<ReadonlyArray<Chosen>, CannotRun> {
  const all = several(id ?? "")
  const given = Object.keys(ofOne).find((flag) => ofOne[flag] !== undefined)
  if (all !== undefined && given !== undefined) {
    return yield* cannotRun(`${given} needs one challenge, got ${id}`)
  }
  return yield* Effect.forEach(all ?? [yield* challenge(id)], (challenge) =>
    Effect.map(strategy(challenge, ofOne["--strategy"]), (strategy) => ({ challenge, strategy }))
  )
})

/** The level and the folder of a strategy's node. */
export const disk = (
  { id }: Pick<Challenge, "id">,
  { levels, name }: NamedStrategy,
  { dataDir = Option.none(), durability, hasUsualFolder }: DiskFlags
): DiskChoice.DiskChoice => {
  const flags = {
    dataDir: Option.getOrUndefined(dataDir),
    durability: Option.getOrUndefined(durability),
    hasUsualFolder
  }
  return DiskChoice.make({ name: `${id} ${name}`, levels }, flags)
}

interface DiskFlags extends Pick<DiskChoice.Flags, "hasUsualFolder"> {
  readonly durability: Option.Option<DurabilityLevel>
  readonly dataDir?: Option.Option<string>
}

/** The remarks of {@link disk} for a test, whose nodes have simulated disks. */
export const remarks = (
  challenge: Challenge,
  strategy: NamedStrategy,
  durability: Option.Option<DurabilityLevel>
): ReadonlyArray<string> => disk(challenge, strategy, { durability }).remarks
