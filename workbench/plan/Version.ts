/** The version and commit of this build. A stored run names them, so it can be replayed. */
import { Schema } from "effect"
import manifest from "../../package.json" with { type: "json" }

declare global {
  /** The build replaces this name by the commit, if it is known. */
  var GLOMERS_COMMIT: string | undefined
  /** The build replaces this name by a digest of the sources, if the commit does not identify them. */
  var GLOMERS_SOURCES: string | undefined
}

export const version: string = manifest.version

/**
 * The commit of this build, followed by `-dirty` if files had been changed. Undefined if it is unknown: in a
 * build without git, or if the program runs from sources.
 */
const commit: string | undefined = typeof GLOMERS_COMMIT === "string" ? GLOMERS_COMMIT : undefined

/** The version and, if known, the commit. */
export const Build = Schema.Struct({ version: Schema.String, commit: Schema.optionalKey(Schema.String) })
export interface Build extends Schema.Schema.Type<typeof Build> {}

/** This build. */
export const build: Build = { version, ...(commit !== undefined && { commit }) }

export const name = ({ commit, version }: Build): string =>
  commit === undefined ? version : `${version} (${commit.slice(0, 12)}${commit.endsWith("-dirty") ? ", changed" : ""})`

/** A name of this build that differs for each state of the sources. */
export const unique: string =
  typeof GLOMERS_SOURCES === "string" ? `${name(build)}, sources ${GLOMERS_SOURCES}` : name(build)
