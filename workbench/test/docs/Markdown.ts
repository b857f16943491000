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

/** The figures of strategies in tables, such as "`crdt` 0.09", as the beginnings of printed lines. */
export const figures = (page: string): ReadonlyArray<string> =>
  Array.from(prose(page).matchAll(/^\|.*$/gm)).flatMap(([row]) =>
    Array.from(row.matchAll(/`([\w-]+)` (\d+\.\d+)/g), ([, strategy, figure]) => `${strategy} ${figure} …`)
  )

/** The targets of links and images that are files of this repository, each with its anchor if it has one. */
export const links = (page: string): ReadonlyArray<{ readonly file: string; readonly anchor: string | undefined }> =>
  Array.from(prose(page).matchAll(/\]\((?!https?:)([^)#]*)(?:#([^)]*))?\)/g), ([, file, anchor]) => ({
    file: file!,
    anchor
  }))

/** The anchors of a page: those of its headings, and those that keep the address of an earlier heading. */
export const anchors = (page: string): ReadonlyArray<string> => [
  ...Array.from(prose(page).matchAll(/^#+ (.*)$/gm), ([, heading]) =>
    heading!
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N} _-]/gu, "")
      .replaceAll(" ", "-")
  ),
  ...Array.from(prose(page).matchAll(/<a id="([^"]+)">/g), ([, id]) => id!)
]

const prose = (page: string): string => page.replaceAll(/^```.*?^```$/gms, "")
