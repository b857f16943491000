/** The text of `--help`: a short form for newcomers, and with `--all` every command and flag. */
import { Array } from "effect"
import type { CliOutput, HelpDoc } from "effect/cli"
import { flagGroups, test } from "./commands/test/command.ts"

/** Formats the help of the command at this path, which begins with the program's name. */
export const format = (
  formatter: CliOutput.Formatter,
  [, command]: ReadonlyArray<string>,
  help: HelpDoc.HelpDoc,
  showsAll: boolean
): string => {
  const sectionsOf: Sections = (changes) => formatter.formatHelpDoc({ ...help, ...changes }).split("\n\n")
  const arrange = command === undefined ? ofProgram : command === test.name ? ofTest : undefined
  return (arrange?.(help, sectionsOf, showsAll) ?? sectionsOf({})).join("\n\n")
}

/** Returns the paragraphs of a help in which some parts are replaced. */
type Sections = (changes: Partial<HelpDoc.HelpDoc>) => ReadonlyArray<string>

const mainCommands = new Set("learn init list doc test play compare maelstrom node open replay check".split(" "))

const mainGlobalFlags = new Set(["help", "version"])

/** Puts the commands before the flags that every command has. effect/cli prints them last. */
const ofProgram = (
  { globalFlags = [], subcommands = [] }: HelpDoc.HelpDoc,
  sectionsOf: Sections,
  showsAll: boolean
) => {
  const isShown = ({ name }: { readonly name: string }) => showsAll || mainCommands.has(name)
  const sections = sectionsOf({
    globalFlags: globalFlags.filter(({ name }) => showsAll || mainGlobalFlags.has(name)),
    subcommands: subcommands.flatMap(({ commands, group }) => {
      const shown = commands.filter(isShown)
      return Array.isArrayNonEmpty(shown) ? [{ group, commands: shown }] : []
    })
  })
  const others = subcommands.flatMap(({ commands }) =>
    commands.filter((each) => !isShown(each)).map(({ name }) => name)
  )
  return [
    ...sections.filter((section) => !isFlags(section)),
    ...(showsAll ? [] : [`glomers --help --all also describes\n  ${others.join(", ")}`]),
    ...sections.filter(isFlags)
  ]
}

/** Divides the flags into groups, which effect/cli has only for commands. */
const ofTest = ({ flags }: HelpDoc.HelpDoc, sectionsOf: Sections, showsAll: boolean) => {
  const groups = flagGroups.flatMap(({ main, others, title }) => {
    const names = (showsAll ? `${main} ${others}` : main).split(" ")
    const ofGroup = names.flatMap((name) => flags.filter((flag) => flag.name === name))
    return sectionsOf({ flags: ofGroup, globalFlags: [] })
      .filter(isFlags)
      .map((section) => section.replace("FLAGS", `FLAGS FOR ${title.toUpperCase()}`))
  })
  const sections = sectionsOf(showsAll ? {} : { globalFlags: [] })
  return sections.toSpliced(sections.findIndex(isFlags), 1, ...groups)
}

const isFlags = (section: string): boolean => /^.*FLAGS/.test(section)
