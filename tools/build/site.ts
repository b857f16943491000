/**
 * Builds the site as a folder of static files: the landing page, the workshop and the documentation.
 *
 * The site in `dist/site` is part of the package. It shows the package's own pictures and report page instead of
 * copies, and lacks the files of the manuals that the package lacks.
 */
import { typescriptLanguage } from "@codemirror/lang-javascript"
import { classHighlighter, highlightCode } from "@lezer/highlight"
import { Effect, Result } from "effect"
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs"
import { dirname, join, posix, relative, resolve } from "node:path"
import { deflateSync } from "node:zlib"
import { Marked, Renderer, type Tokens } from "marked"
import { gfmHeadingId } from "marked-gfm-heading-id"
import { build } from "rolldown"
import manifest from "../../package.json" with { type: "json" }
import { official } from "../../src/challenges/Official.ts"
import { challenges } from "../../src/challenges/registry.ts"
import * as NodeRun from "../../workbench/pages/apps/workshop/NodeRun.ts"
import * as Licences from "./Licences.ts"
import { onlyUsedExports } from "./onlyUsedExports.ts"
import { reportHtml } from "./report.ts"
import { planOf } from "../../workbench/plan/ScenarioPlan.ts"
import { entryOf, fromCommand, type Scenario, toLink } from "../../workbench/plan/Scenario.ts"
import * as Nemesis from "../../workbench/world/faults/Nemesis.ts"
import * as Frame from "../../workbench/pages/files/Frame.ts"
import * as WorkshopReference from "../../workbench/pages/files/WorkshopReference.ts"

const root = join(import.meta.dirname, "../..")
/** The output folder, which is replaced: the first argument, or `site`. */
const out = process.argv[2] ?? join(root, "site")
const isPackaged = resolve(out) === join(root, "dist/site")
const source = (...path: ReadonlyArray<string>) => readFileSync(join(root, ...path), "utf8")

const write = (file: string, text: string) => {
  mkdirSync(dirname(join(out, file)), { recursive: true })
  writeFileSync(
    join(out, file),
    text.replace('<link rel="icon" href="data:," />', () => identity(text) + licenceLink(file))
  )
}

const licenceLink = (page: string): string =>
  `<link rel="license" href="${posix.relative(posix.dirname(page), Licences.fileName)}" />`

/** The address at which the site is published. Without it, pages that link to the site show no preview. */
const address = process.env["SITE_URL"]?.replace(/\/$/, "")

/** The icon of a page, and what others show of a link to it. */
const identity = (page: string): string => {
  const [, title = "glomers"] = /<title>([^<]*)</.exec(page) ?? []
  const icon = `<link rel="icon" href="data:image/svg+xml,${encodeURIComponent(Frame.icon)}" />`
  const preview = { "og:title": title, "og:image": `${address}/preview.png`, "twitter:card": "summary_large_image" }
  return [
    icon,
    ...(address === undefined
      ? []
      : Object.entries(preview).map(([name, content]) => `<meta property="${name}" content="${content}" />`))
  ].join("")
}

/** Includes a style that pages share. By default it is the style of all pages, with their typefaces. */
const sharedStyle = (page = "", file = "site.css"): string =>
  `@import url("${posix.relative(posix.dirname(page), file)}");`

const licences = Licences.make()

/** Bundles a module into one script without imports. */
const bundle = async (input: string, format: "esm" | "iife"): Promise<string> => {
  const { output } = await build({
    input: join(root, "workbench", input),
    platform: "browser",
    plugins: [onlyUsedExports, licences.plugin],
    write: false,
    tsconfig: join(root, "workbench/pages/tsconfig.json"),
    // Effect's `ConfigProvider` reads `import.meta.env`, which only a module has.
    transform: { define: format === "iife" ? { "import.meta": "{}" } : {} },
    output: { format, minify: true }
  })
  return output[0].code.replaceAll("</script", String.raw`<\/script`)
}

/** The folders of the two manuals. Each has an index, `README.md`. */
const manuals = ["docs", "workbench/docs"]

/** The first page of the API reference, which exists only after `npm run docs`. */
const apiReference = "docs/api/index.html"

const leftOut = isPackaged ? manifest.files.flatMap((entry) => (entry.startsWith("!") ? `${entry.slice(1)}/` : [])) : []

const files = manuals
  .flatMap((manual) => readdirSync(join(root, manual), { recursive: true, withFileTypes: true }))
  .filter((entry) => entry.isFile())
  .map((entry) => relative(root, join(entry.parentPath, entry.name)))
  .filter((file) => !leftOut.some((folder) => file.startsWith(folder)))
  .toSorted()
const isPage = (file: string) => file.endsWith(".md")

/** The files and folders outside the manuals to which a page links. Each gets a page of its own. */
const linkedSources = new Set<string>()

/** The list of a folder lies inside it, because a document beside the folder may have the same name. */
const htmlOf = (file: string): string => (isFolder(file) ? `${file}/index.html` : `${file.replace(/\.md$/, "")}.html`)

const isFolder = (file: string): boolean => statSync(join(root, file)).isDirectory()

/** The address in the site for a link of a page; undefined if the site lacks the file that it leads to. */
const addressOf = (page: string, href: string): string | undefined => {
  if (/^(https?:|#)/.test(href)) {
    return href
  }
  const file = posix.join(posix.dirname(page), href.split("#")[0]!).replace(/\/$/, "")
  if (!existsSync(join(root, file)) || leftOut.some((folder) => `${file}/`.startsWith(folder))) {
    return undefined
  }
  if (!files.includes(file)) {
    // Only the manuals bring sources into the site. The README and the architecture lead on to most of the project.
    if (!files.includes(page) && !linkedSources.has(file)) {
      return undefined
    }
    linkedSources.add(file)
    return posix.relative(posix.dirname(page), htmlOf(file)) + href.replace(/^[^#]*/, "")
  }
  return isPackaged && !isPage(file)
    ? posix.relative(posix.join("dist/site", posix.dirname(page)), file)
    : href.replace(".md", ".html")
}

/** The chapters of both manuals with their pages, in the order of the indexes. */
const chapters = manuals.flatMap((manual) =>
  source(manual, "README.md")
    .split("\n## ")
    .slice(1)
    .map((chapter) => {
      const own = Array.from(chapter.matchAll(/^- \[.+?\]\(([^)]+)\)/gm), ([, file]) => posix.join(manual, file!))
      return [chapter.split("\n")[0]!, own.filter((file) => files.includes(file))] as const
    })
    .filter(([, pages]) => pages.length > 0)
)

const titleOf = (page: string): string => /^# (.*)$/m.exec(source(page))![1]!

/** A line of links to pages where the reader can try the commands of a code block. */
const links = (text: string, targets: ReadonlyArray<readonly [name: string, href: string]>): string =>
  targets.length === 0
    ? ""
    : `<p class="watch">${text}: ${[...new Map(targets.map((target) => [target[1], target])).values()]
        .map(([name, href]) => `<a href="${href.replaceAll("&", "&amp;")}">${name}</a>`)
        .join(", ")}</p>`

/** A command that tests a program of the same page. */
interface Written extends Scenario {
  readonly program: string
  /** Whether the page says that the run is invalid. */
  readonly isInvalid: boolean
}

const writtenIn = (code: string, programs: ReadonlyMap<string, string>): ReadonlyArray<Written> =>
  code.split("\n").flatMap((line) => {
    const scenario = fromCommand(line)
    const program = programs.get(scenario?.flags["bin"]?.replace("./", "") ?? "")
    return scenario === undefined || program === undefined || !Object.hasOwn(official, scenario.challenge)
      ? []
      : [{ ...scenario, program, isInvalid: line.includes("# invalid") }]
  })

/**
 * Links for the commands in a code block, as far as a browser can run them: with our own nodes, and with programs of the
 * page.
 */
const toTry = (page: string, code: string, written: ReadonlyArray<Written>): string => {
  const to = (file: string) => posix.relative(posix.dirname(page), file)
  const scenarios = code.split("\n").flatMap((line) => fromCommand(line) ?? [])
  const own = scenarios.filter((scenario) => Result.isSuccess(Effect.runSync(Effect.result(planOf(scenario)))))
  return [
    links(
      "Watch it in the workshop",
      own.map((scenario) => [
        [scenario.challenge, scenario.flags["strategy"]].filter((part) => part !== undefined).join(" "),
        `${to("workshop.html")}#${toLink(scenario)}`
      ])
    ),
    links(
      "Change it in the workshop",
      written.map(({ challenge, flags: { interventions }, program }) => {
        // As the workshop itself writes its links, see `Saved.toHash`.
        const code = deflateSync(program).toString("base64url")
        const parameters = new URLSearchParams({ ...(interventions !== undefined && { interventions }), code })
        return [`challenge ${challenge}`, `${to("workshop.html")}#${challenge}&${parameters.toString()}`]
      })
    )
  ].join("")
}

/** The header of a page, with links that are relative to it. */
const header = (page: string): string => {
  const to = (file: string) => posix.relative(posix.dirname(page), file)
  const targets = [
    ["workshop.html", "Workshop"],
    ["workbench/docs/course/README.html", "Guide"]
  ] as const
  return Frame.header(
    to("index.html"),
    targets.map(([file, name]) => ({
      href: to(file),
      name,
      isCurrent: file === page || (name === "Guide" && !/^(index|workshop)\.html$/.test(page))
    }))
  )
}

const fill = (template: string, parts: { readonly [name: string]: string }): string =>
  // Functions, because `$` has a meaning in a replacement string.
  Object.entries(parts).reduce((text, [name, part]) => text.replace(name, () => part), template)

/** The programs of the workshop by name. Challenges begin with one, and show another as a way to solve them. */
const programs = Object.fromEntries(
  readdirSync(join(root, "workbench/pages/apps/workshop/nodes"))
    .filter((file) => file !== "maelstrom.mjs")
    .map((file) => [file.replace(".mjs", ""), source("workbench/pages/apps/workshop/nodes", file)])
)

/** What nodes import to talk to each other, as `glomers init` writes it. */
const library = source("workbench/cli/commands/init/templates/js/maelstrom.mjs")

/** Records the two runs of the landing page. In both the same link breaks, just as a value is about to pass it. */
const stories = async () => {
  const scenario = {
    challenge: "3b",
    flags: {
      "time-limit": "3",
      latency: "100",
      network: "ideal",
      strict: "true",
      operations: JSON.stringify([{ time: 0, client: 0, f: "broadcast", value: 7 }]),
      interventions: "0.05 cut n1 n2, 0.9 heal"
    }
  }
  const tell = async (program: string) => {
    const files = { "node.mjs": programs[program]!, "maelstrom.mjs": library }
    const { data } = await Effect.runPromise(NodeRun.run(scenario, { files }))
    return data.strip
  }
  const repair = programs["gossip"]!.slice(programs["gossip"]!.indexOf("setInterval")).split("\n\n")[0]
  return { lost: await tell("flood"), repaired: await tell("gossip"), repair }
}

const landingHtml = async (): Promise<string> =>
  fill(source("workbench/pages/apps/landing/page.html"), {
    "/* style */": [sharedStyle(), source("workbench/pages/apps/landing/landing.css")].join("\n"),
    "<!-- header -->": header("index.html"),
    "<!-- route -->": Frame.route(),
    "/* stories */": JSON.stringify(await stories()),
    "/* script */": await bundle("pages/apps/landing/main.tsx", "esm")
  })

const workshop = async () =>
  write(
    "workshop.html",
    fill(source("workbench/pages/apps/workshop/page.html"), {
      "/* style */": [sharedStyle(), source("workbench/pages/apps/workshop/workshop.css")].join("\n"),
      "<!-- header -->": header("workshop.html"),
      "<!-- route -->": Frame.route(),
      "/* programs */": JSON.stringify({ library, programs }),
      "/* choices */": JSON.stringify({ challenges: challenges.map(entryOf), faults: Nemesis.kinds }),
      "/* reference */": JSON.stringify(
        WorkshopReference.html(
          source("workbench/pages/apps/workshop/api.html"),
          source("workbench/pages/apps/workshop/lessons.html")
        )
      ),
      "/* worker */": await bundle("pages/apps/workshop/worker.ts", "iife"),
      "/* script */": await bundle("pages/apps/workshop/main.tsx", "esm")
    })
  )

/** The report of a run that is on the workshop's stage. It has no data of its own. */
const report = async () =>
  write(
    "report.html",
    isPackaged
      ? `<!doctype html><title>glomers report</title><script>location.replace("../report.html")</script>`
      : await reportHtml()
  )

/** The playground has become a part of the workshop. Links to it lead to the same scenarios there. */
const playground = () => {
  const first = toLink({
    challenge: "3b",
    flags: { strategy: "flood", rate: "5", "time-limit": "10", latency: "100", network: "ideal", seed: "27" }
  })
  write(
    "playground.html",
    `<!doctype html><title>glomers playground</title><a href="workshop.html">The playground is in the workshop</a>
<script>location.replace("workshop.html" + (location.hash || "#${first}"))</script>`
  )
}

/** JavaScript or TypeScript with a class for each kind of word, and an element for each line. */
const highlighted = (code: string): string => {
  let html = ""
  highlightCode(
    code,
    typescriptLanguage.parser.parse(code),
    classHighlighter,
    (text, classes) => {
      // The guide has styles only for these kinds, and markup for the others would double the size of a page.
      html += /tok-(keyword|comment|string|number)/.test(classes)
        ? `<span class="${classes}">${WorkshopReference.escaped(text)}</span>`
        : WorkshopReference.escaped(text)
    },
    () => {
      html += "\n"
    }
  )
  const indents = code.split("\n").map((line) => line.length - line.trimStart().length)
  const wrapped = html
    .split("\n")
    .map((line, at) => `<span class="line" style="--indent:${indents[at]}">${line}</span>`)
  return `<pre class="source scrolls" tabindex="0"><code>${wrapped.join("\n")}</code></pre>`
}

/** A flag; the same with its value if that is short; and the first word of a comment. */
const flag = /(?<=^|\s)--?[a-zA-Z][\w-]*/g
const flagWithValue = new RegExp(`${flag.source}(?: [^-\\s'"#]\\S{0,29}(?!\\S))?|# \\S+`, "g")

/** A flag, or a name with hyphens such as that of a strategy. */
const flagOrName = new RegExp(String.raw`${flag.source}|(?<=^|\s)\w+(?:-\w+)+(?!\S)`, "g")

/** Code in which the matches of a pattern are not broken. */
const unbroken = (text: string, pattern: RegExp): string =>
  WorkshopReference.escaped(text).replaceAll(pattern, '<span class="word">$&</span>')

/** Commands or output, with an element for each line: a line that is too long continues below, with an indent. */
const lines = (text: string): string =>
  `<pre class="lines"><code>${text.replaceAll(/^.*$/gm, (line) => `<span class="line">${unbroken(line, flagWithValue)}</span>`)}</code></pre>`

/** The number of characters in a row above which a phone has no room for three columns. */
const longRow = 60

const withoutTags = (html: string): string => html.replaceAll(/<[^>]*>/g, "")

/** A table, from the HTML of its cells. A phone shows a wide table as a list, so each cell names its column. */
const table = (names: ReadonlyArray<string>, rows: ReadonlyArray<ReadonlyArray<string>>): string => {
  const isWide = names.length > 2 && rows.some((row) => withoutTags(row.join("")).length > longRow)
  // A column without a name has no header.
  const head = names.map((name) => (name === "" ? "<td></td>" : `<th>${name}</th>`)).join("")
  const cell = (text: string, column: number) => {
    const label = isWide && names[column] !== "" ? ` data-column="${withoutTags(names[column]!)}"` : ""
    // A figure such as 1.28 / 191 / 410 stays on one line.
    return `<td${label}>${text.replaceAll(/(?<=\d) \/ (?=\d)/g, "&nbsp;/&nbsp;")}</td>`
  }
  const body = rows.map((row) => `<tr>${row.map(cell).join("")}</tr>`).join("\n")
  // What scrolls sideways on a narrow screen has to be reached with keys.
  return `<table class="scrolls${isWide ? " stacks" : ""}" tabindex="0"><thead><tr>${head}</tr></thead><tbody>${body}</tbody></table>`
}

/** The steps that the terminal shows for a program; none if its failure has no steps. */
const figure = async ({
  challenge,
  flags: { bin: _bin, simulated: _simulated, ...flags },
  program
}: Written): Promise<string> => {
  const files = { "node.mjs": program, "maelstrom.mjs": library }
  const test = { scenario: { challenge, flags }, program: { files } }
  const { conclusion, data: run } =
    (await Effect.runPromise(NodeRun.smallest(test))) ??
    (await Effect.runPromise(NodeRun.run(test.scenario, test.program)))
  const data = JSON.stringify({ headline: conclusion.headline, strip: run.strip }).replaceAll("<", String.raw`\u003c`)
  return run.strip === undefined
    ? ""
    : `<figure class="run night"><script type="application/json">${data}</script></figure>`
}

const markdown = (page: string) => {
  const programs = new Map<string, string>()
  /** What follows a code block. */
  const after = new Map<object, string>()
  return new Marked(gfmHeadingId(), {
    async: true,
    async walkTokens(token) {
      const { lang, text = "", type } = token as Partial<Tokens.Code>
      const [, name] = (type === "code" && /^\/\/ (\S+\.mjs)$/m.exec(text)) || []
      if (name !== undefined) {
        programs.set(name, text.replace(/^#!.*\n/, ""))
      }
      if (type === "code" && lang === "sh") {
        const written = writtenIn(text, programs)
        const failing = written.find(({ isInvalid }) => isInvalid)
        after.set(token, toTry(page, text, written) + (failing === undefined ? "" : await figure(failing)))
      }
    },
    renderer: {
      code(token) {
        const { lang = "", text } = token
        const shown = /^(js|ts|javascript|typescript)$/.test(lang)
          ? highlighted(text)
          : /^(sh|bash|text)$/.test(lang)
            ? lines(text)
            : Renderer.prototype.code.call(this, token)
        return `${shown}${after.get(token) ?? ""}`
      },
      table({ header, rows }) {
        const html = (row: ReadonlyArray<Tokens.TableCell>) => row.map(({ tokens }) => this.parser.parseInline(tokens))
        return table(html(header), rows.map(html))
      },
      /** The path of the API reference becomes a link if the site has the reference. The repository does not. */
      codespan({ text }) {
        const code = `<code>${unbroken(text, flagOrName)}</code>`
        return text === apiReference && files.includes(text)
          ? `<a href="${posix.relative(posix.dirname(page), text)}">${code}</a>`
          : code
      },
      /** A link to a file that the site lacks becomes text. */
      link({ href, tokens }) {
        const [text, target] = [this.parser.parseInline(tokens), addressOf(page, href)]
        return target === undefined ? text : `<a href="${target}">${text}</a>`
      },
      /** A picture that the site lacks becomes its description. */
      image(token) {
        const href = addressOf(page, token.href)
        return href === undefined
          ? WorkshopReference.escaped(token.text)
          : Renderer.prototype.image.call(this, { ...token, href })
      }
    }
  })
}

/** The title and the text of the page for a file: a document, a source file, or the names in a folder. */
const contentOf = async (file: string): Promise<readonly [title: string, text: string]> => {
  if (isPage(file)) {
    return [titleOf(file), await markdown(file).parse(source(file))]
  }
  const heading = `<h1>${posix.basename(file)}</h1><p class="quiet"><code>${file}</code></p>`
  if (!isFolder(file)) {
    return [file, heading + (/\.(tsx?|mjs)$/.test(file) ? highlighted : lines)(source(file).trimEnd())]
  }
  const items = readdirSync(join(root, file)).map((name) => {
    const href = posix.relative(file, htmlOf(`${file}/${name}`))
    return `<li>${linkedSources.has(`${file}/${name}`) ? `<a href="${href}">${name}</a>` : name}</li>`
  })
  return [file, `${heading}<ul>${items.join("")}</ul>`]
}

/** Writes a page of the guide. `player` is the script that draws its runs. */
const document = async (page: string, player: string) => {
  const html = htmlOf(page)
  const link = (other: string) => {
    const href = posix.relative(posix.dirname(html), other.replace(".md", ".html"))
    return `<a href="${href}"${other === page ? ' aria-current="page"' : ""}>${titleOf(other)}</a>`
  }
  const contents = chapters.map(([name, group]) => `<h2>${name}</h2>${group.map(link).join("")}`).join("")
  const [title, text] = await contentOf(page)
  write(
    html,
    fill(source("workbench/pages/apps/guide/page.html"), {
      "<!-- title -->": title,
      "/* style */": [sharedStyle(html), sharedStyle(html, "guide.css")].join("\n"),
      "<!-- header -->": header(html),
      "<!-- contents -->": contents,
      "<!-- text -->": text,
      "<!-- script -->": text.includes('class="run') ? `<script type="module">${player}</script>` : ""
    })
  )
}

const documentation = async () => {
  write("guide.css", source("workbench/pages/apps/guide/guide.css"))
  const player = await bundle("pages/apps/guide/main.tsx", "esm")
  // One page after another, because `gfmHeadingId` numbers repeated headings with one counter for the whole process.
  const writeAll = (pages: ReadonlyArray<string>) =>
    Effect.runPromise(Effect.forEach(pages, (page) => Effect.promise(() => document(page, player))))
  await writeAll(files.filter(isPage))
  await writeAll(Array.from(linkedSources))
}

const pictures = () => {
  cpSync(join(root, "workbench/pages/apps/landing/preview.png"), join(out, "preview.png"))
  for (const file of files.filter((name) => !isPage(name))) {
    cpSync(join(root, file), join(out, file))
  }
}

rmSync(out, { recursive: true, force: true })
write("site.css", [Frame.siteStyle(root), Frame.codeFont()].join("\n"))
licences.add(Frame.fonts.text, Frame.fonts.code)
if (!isPackaged) {
  pictures()
}
await workshop()
await report()
playground()
await documentation()
const landing = await landingHtml()
write(Licences.fileName, licences.text())
// Last, because `glomers learn` takes this page as the sign of a complete site.
write("index.html", landing)
