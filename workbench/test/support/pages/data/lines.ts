import type { Row, Strip } from "../../../../pages/data/Strip.ts"

/** A row on one line: its ends, its words, and after semicolons its pills and its notes. Every client is "c". */
export const lineOf = ({ changes, message, node, notes, text }: Row): string =>
  [
    `${message ? `${message.src} → ${message.dest}`.replace(/\bc\d+/, "c") : node} ${text.replace("  ⇒", " ⇒")}`.trim(),
    ...changes.map((change) => `${change.node}.${change.text}`),
    ...notes
  ].join("; ")

export const linesOf = (strip: Strip | undefined): ReadonlyArray<string> => strip?.rows.map(lineOf) ?? []
