import type { Answer } from "../../../../world/stores/Services.ts"

/** The part of an answer that tests compare: a reply's payload, or an error's code and text. */
export const outcome = ({ code, text, type, ...payload }: Answer) => (type === "error" ? [code, text] : payload)
