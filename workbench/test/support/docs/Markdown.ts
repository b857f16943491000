/** The parts of the documentation that can be tested. */
import { Marked, marked, type MarkedToken, type Tokens } from "marked"
import { getHeadingList, gfmHeadingId } from "marked-gfm-heading-id"

/** A line to type into a shell, with its comment behind `#`. */
export interface Command {
  readonly line: string
  readonly comment: string
}

/** The cells of a table's row, under their headings. */
export type Row = Readonly<Record<string, string>>

/**
 * The command lines of a page: the lines of its `sh` blocks, and each `npx glomers` in its prose that is a complete
 * command.
 */
export const commands = (page: string): ReadonlyArray<Command> => [
  ...blocks(page, "sh")
    .flatMap((block) => block.split("\n"))
    .map((line) => {
      const [, command, comment = ""] = /^(.*?)(?:\s+# (.*))?$/.exec(line)!
      return { line: command!, comment }
    }),
  ...tokens(page, "codespan")
    // A span of code may go on in the next line.
    .map(({ text }) => ({ line: text.replaceAll(/\s+/g, " "), comment: "" }))
    .filter(({ line }) => /^npx glomers (list$|\w+ )/.test(line))
]

/**
 * The programs of a page by their names: blocks with `#!` in their first line and their name in the second, or, in a
 * language without such lines, with their name in the first.
 */
export const programs = (page: string): ReadonlyMap<string, string> =>
  new Map(
    tokens(page, "code").flatMap(({ text }) => {
      const name = /^(?:#!.*\n)?\/\/ (\S+\.\w+)\n/.exec(text)?.[1]
      return name === undefined ? [] : [[name, `${text}\n`] as const]
    })
  )

/** The lines of output that a page shows. */
export const shown = (page: string): ReadonlyArray<string> =>
  blocks(page, "text")
    .flatMap((block) => block.split("\n"))
    .filter((line) => line.trim() !== "")

/** The blocks of TypeScript on a page. */
export const code = (page: string): ReadonlyArray<string> => blocks(page, "ts")

/** The tables that have this column. */
export const tables = (page: string, column: string): ReadonlyArray<Tokens.Table> =>
  tokens(page, "table").filter(({ header }) => header.some(({ text }) => text === column))

/** The rows of all tables that have this column. */
export const rows = (page: string, column: string): ReadonlyArray<Row> => tables(page, column).flatMap(rowsOf)

const rowsOf = (table: Tokens.Table): ReadonlyArray<Row> =>
  table.rows.map((cells) => Object.fromEntries(table.header.map(({ text }, index) => [text, cells[index]!.text])))

/** The text of a table in which some cells of each row are replaced. The columns keep their widths. */
export const withCells = (table: Tokens.Table, replace: (row: Row) => Row): string => {
  const [headings, rule, ...lines] = table.raw.split("\n")
  const widths = rule!.split("|").map(({ length }) => length)
  const replaced = rowsOf(table).map((row, index) => {
    const cells = replace(row)
    const written = (text: string, column: number) => {
      const cell = cells[table.header[column - 1]?.text ?? ""]
      return cell === undefined ? text : ` ${cell} `.padEnd(widths[column]!)
    }
    return lines[index]!.split("|").map(written).join("|")
  })
  return [headings, rule, ...replaced, ...lines.slice(replaced.length)].join("\n")
}

/** The first name in a cell that is set as code. */
export const nameIn = (cell = ""): string | undefined => /`([\w-]+)`/.exec(cell)?.[1]

/** The targets of links and images that are files of this repository, each with its anchor if it has one. */
export const links = (page: string): ReadonlyArray<{ readonly file: string; readonly anchor: string | undefined }> =>
  [...tokens(page, "link"), ...tokens(page, "image")]
    .filter(({ href }) => !URL.canParse(href))
    .map(({ href }) => href.split("#"))
    .map(([file, anchor]) => ({ file: file!, anchor }))

/** The anchors of a page's headings, as GitHub and the site name them. */
export const anchors = (page: string): ReadonlyArray<string> => {
  new Marked(gfmHeadingId()).parse(page, { async: false })
  return getHeadingList().map(({ id }) => id)
}

const blocks = (page: string, language: string): ReadonlyArray<string> =>
  tokens(page, "code").flatMap(({ lang, text }) => (lang === language ? [text] : []))

const tokens = <Type extends MarkedToken["type"]>(page: string, type: Type) => {
  const found: Array<Extract<MarkedToken, { type: Type }>> = []
  void marked.walkTokens(marked.lexer(page), (token) => {
    if (token.type === type) {
      found.push(token as (typeof found)[number])
    }
  })
  return found
}
