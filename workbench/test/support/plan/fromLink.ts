import type { Scenario } from "../../../plan/Scenario.ts"

/** The scenario of a URL's fragment; undefined if it names no challenge. */
export const fromLink = (hash: string): Scenario | undefined => {
  const { challenge, ...flags } = Object.fromEntries(new URLSearchParams(hash.replace(/^#/, "")))
  return challenge === undefined ? undefined : { challenge, flags }
}
