/** Formats text for a terminal: aligned tables, numbers, and commands to paste into a shell. */
import { maxOf } from "../data/Extremes.ts"

/** A table: a header, a rule, and rows. Each column is as wide as its widest cell; the last one is not padded. */
export const table = (header: ReadonlyArray<string>, rows: ReadonlyArray<ReadonlyArray<string>>): string => {
  const rule = widthsOf([header, ...rows]).map((width) => "─".repeat(width))
  return columns([header, rule, ...rows])
}

/** Aligned rows without a header. */
export const columns = (rows: ReadonlyArray<ReadonlyArray<string>>): string => {
  const widths = widthsOf(rows)
  const line = (row: ReadonlyArray<string>) =>
    row
      .map((cell, column) => cell.padEnd(widths[column] ?? 0))
      .join("  ")
      .trimEnd()
  return rows.map(line).join("\n")
}

const widthsOf = (rows: ReadonlyArray<ReadonlyArray<string>>): ReadonlyArray<number> =>
  (rows[0] ?? []).map((_, column) => maxOf(rows.map((row) => row[column]?.length ?? 0)))

/** Breaks a text at spaces into lines of at most `width` characters. */
export const wrapped = (text: string, width: number): string =>
  text.replaceAll(new RegExp(`(.{1,${width}})(?: |$)`, "g"), "$1\n").trimEnd()

export { counted } from "../data/list.ts"

/** A share as a percentage. Only a share of exactly 0 or 1 is shown as 0 % or 100 %. */
export const percent = (part: number, whole: number): string => {
  const share = whole === 0 ? 0 : (part * 100) / whole
  if (part < whole && share > 99.95) {
    return "> 99.9 %"
  }
  return `${Number(share >= 1 ? share.toFixed(1) : share.toPrecision(2))} %`
}

/** Arguments quoted for a shell. */
export const quoted = (args: ReadonlyArray<string>): string =>
  args.map((arg) => (/^[\w./,:=@%+-]+$/.test(arg) ? arg : `'${arg.replaceAll("'", `'\\''`)}'`)).join(" ")
