/** The frame of all pages: fonts, header, and the line of challenges. The build writes them as HTML. */
import { readFileSync } from "node:fs"
import { createRequire } from "node:module"
import { join } from "node:path"
import { official } from "../../../src/challenges/Official.ts"

const require = createRequire(import.meta.url)

/** The files of the typefaces. A page that embeds one needs its licence too. */
export const fonts = {
  text: require.resolve("@fontsource-variable/atkinson-hyperlegible-next/files/atkinson-hyperlegible-next-latin-wght-normal.woff2"),
  code: require.resolve("@fontsource-variable/atkinson-hyperlegible-mono/files/atkinson-hyperlegible-mono-latin-wght-normal.woff2")
}

/** A typeface, embedded in a style. */
const font = (family: string, file: string): string => {
  const data = readFileSync(file, "base64")
  return `@font-face{font-family:"${family}";font-weight:200 800;font-display:swap;src:url(data:font/woff2;base64,${data})format("woff2")}`
}

/** The style of all pages, with the typeface of their text. `root` is the folder of the project. */
export const siteStyle = (root: string): string =>
  [
    font("Atkinson Hyperlegible Next Variable", fonts.text),
    ...["tokens.css", "site.css", "film.css", "steps.css"].map((file) =>
      readFileSync(join(root, "workbench/pages/views", file), "utf8")
    )
  ].join("\n")

/** The typeface of code. Pages without it use the monospace font of the reader's system. */
export const codeFont = (): string => font("Atkinson Hyperlegible Mono Variable", fonts.code)

/** The mark is the first picture of the site: four nodes know a value, and one does not. */
const markIn = (ink: string, known: string, paper: string): string =>
  `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 54 34" aria-hidden="true"><path d="M7 7h40M7 7v20h20V7" fill="none" stroke="${ink}" stroke-width="3"/>${[
    [7, 7, known],
    [27, 7, known],
    [7, 27, known],
    [27, 27, known],
    [47, 7, paper]
  ]
    .map(([x, y, fill]) => `<circle cx="${x}" cy="${y}" r="5.5" fill="${fill}" stroke="${ink}" stroke-width="2.5"/>`)
    .join("")}</svg>`

const mark = markIn("currentColor", "var(--known)", "var(--paper)")

/** The logo as an icon, with fixed colours because page styles do not apply to icons. */
export const icon = markIn("#555", "#ffc917", "#fff")

/** A link of the header. */
export interface Target {
  readonly href: string
  readonly name: string
  readonly isCurrent?: boolean
}

export const header = (home: string, targets: ReadonlyArray<Target>): string => {
  const links = targets.map(
    ({ href, isCurrent, name }) => `<a href="${href}"${isCurrent === true ? ' aria-current="page"' : ""}>${name}</a>`
  )
  const nav = links.length === 0 ? "" : `<nav aria-label="Site">${links.join("")}</nav>`
  return `<header class="site wide"><a class="home" href="${home}">${mark}glomers</a>${nav}</header>`
}

/** The names of the challenges 1 to 6. */
const groups = ["Echo", "Unique ids", "Broadcast", "Counter", "Log", "Transactions"]

/** The fourteen challenges as a line with stations, each a link to the workshop. */
export const route = (): string => {
  const parts = groups.map((name, index) => {
    const ids = Object.keys(official).filter((id) => id.startsWith(String(index + 1)))
    const stations = ids
      .map(
        (id) =>
          `<li data-id="${id}"><a class="station" href="workshop.html#${id}" aria-label="Challenge ${id}">${id}</a></li>`
      )
      .join("")
    return `<li style="--stations:${ids.length + 0.6}"><span class="group">${name}</span><ol>${stations}</ol></li>`
  })
  return `<ol class="route" aria-label="The fourteen challenges">${parts.join("")}</ol>`
}
