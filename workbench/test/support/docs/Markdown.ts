/** The parts of the documentation that can be tested. */

/** A fenced block of code. */
export interface Block {
  readonly language: string
  readonly code: string
}

/** A line to type into a shell, with its comment behind `#`. */
export interface Command {
  readonly line: string
  readonly comment: string
}

/** The fenced blocks of a page. */
const blocks = (page: string): ReadonlyArray<Block> =>
  Array.from(page.matchAll(/^```(\w*)\n(.*?)\n```$/gms), ([, language, code]) => ({
    language: language!,
    code: code!
  }))

/**
 * The command lines of a page: the lines of its `sh` blocks, and each `npx glomers` in its prose that is a complete
 * command.
 */
export const commands = (page: string): ReadonlyArray<Command> => [
  ...blocks(page)
    .filter(({ language }) => language === "sh")
    .flatMap(({ code }) => code.split("\n"))
    .map((line) => {
      const [, command, comment = ""] = /^(.*?)(?:\s+# (.*))?$/.exec(line)!
      return { line: command!, comment }
    }),
  ...Array.from(prose(page).matchAll(/`(npx glomers (?:list|\w+ [^`]+))`/g), ([, line]) => ({
    // A span of code may go on in the next line.
    line: line!.replaceAll(/\s+/g, " "),
    comment: ""
  }))
]

/**
 * The programs of a page by their names: blocks with `#!` in their first line and their name in the second, or, in a
 * language without such lines, with their name in the first.
 */
export const programs = (page: string): ReadonlyMap<string, string> =>
  new Map(
    blocks(page).flatMap(({ code }) => {
      const name = /^(?:#!.*\n)?\/\/ (\S+\.\w+)\n/.exec(code)?.[1]
      return name === undefined ? [] : [[name, `${code}\n`] as const]
    })
  )

/** The lines of output that a page shows. */
export const shown = (page: string): ReadonlyArray<string> =>
  blocks(page)
    .filter(({ language }) => language === "text")
    .flatMap(({ code }) => code.split("\n"))
    .filter((line) => line.trim() !== "")

/** The blocks of TypeScript on a page. */
export const code = (page: string): ReadonlyArray<string> =>
  blocks(page)
    .filter(({ language }) => language === "ts")
    .map((block) => block.code)

/** The rows of all tables that have this column, as the cells under each heading. */
export const rows = (page: string, column: string): ReadonlyArray<Readonly<Record<string, string>>> =>
  Array.from(prose(page).matchAll(/(?:^\|.*\n)+/gm)).flatMap(([table]) => {
    const [headings = [], _rule, ...body] = table.trimEnd().split("\n").map(cells)
    return headings.includes(column)
      ? body.map((row) => Object.fromEntries(headings.map((heading, index) => [heading, row[index] ?? ""])))
      : []
  })

const cells = (row: string): ReadonlyArray<string> =>
  row
    .split("|")
    .slice(1, -1)
    .map((cell) => cell.trim())

/** The first name in a cell that is set as code. */
export const nameIn = (cell = ""): string | undefined => /`([\w-]+)`/.exec(cell)?.[1]

/** The figures of strategies in tables, as the lines that `glomers compare` prints. Whole numbers are not measured. */
export const figures = (page: string): ReadonlyArray<string> =>
  rows(page, "Messages per operation")
    .filter((row) => "Strategy" in row && row["Messages per operation"]!.includes("."))
    .map((row) => {
      const cost = `${row["Messages per operation"]} ${row["Characters per operation"]}`
      const latency = "Median ms" in row ? ` ${row["Median ms"]} … ${row["Maximum ms"]}` : ""
      return `${nameIn(row["Strategy"])} ${cost}${latency} …`
    })

/** The targets of links and images that are files of this repository, each with its anchor if it has one. */
export const links = (page: string): ReadonlyArray<{ readonly file: string; readonly anchor: string | undefined }> =>
  Array.from(prose(page).matchAll(/\]\((?!https?:)([^)#]*)(?:#([^)]*))?\)/g), ([, file, anchor]) => ({
    file: file!,
    anchor
  }))

/** The anchors of a page's headings. */
export const anchors = (page: string): ReadonlyArray<string> =>
  Array.from(prose(page).matchAll(/^#+ (.*)$/gm), ([, heading]) =>
    heading!
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N} _-]/gu, "")
      .replaceAll(" ", "-")
  )

const prose = (page: string): string => page.replaceAll(/^```.*?^```$/gms, "")
