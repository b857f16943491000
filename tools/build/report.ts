/**
 * Builds the pages for browsers, each as one HTML file: the report page, which opens from a disk and has a place for the
 * data of a run, and the pages of `glomers serve`.
 */
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { build, type Plugin } from "rolldown"
import * as Frame from "../../workbench/pages/files/Frame.ts"
import * as Licences from "./Licences.ts"
import { onlyUsedExports } from "./onlyUsedExports.ts"

const root = join(import.meta.dirname, "../..")
const source = (path: string) => readFileSync(join(root, path), "utf8")

/**
 * Builds the page in a folder: its `page.html` with the script `main.tsx` and the given styles. A report is passed on as
 * one file, so a page ends with its licences.
 */
const page = async (folder: string, header: string, styles: ReadonlyArray<string>): Promise<string> => {
  const licences = Licences.make()
  licences.add(Frame.fonts.text, ...styles.map((style) => join(root, style)))
  const { output } = await build({
    input: join(root, folder, "main.tsx"),
    platform: "browser",
    plugins: [onlyUsedExports, licences.plugin],
    write: false,
    tsconfig: join(root, "workbench/pages/tsconfig.json"),
    output: { format: "esm", minify: true }
  })
  // Functions, because `$` has a meaning in a replacement string. A script must not contain its own end tag.
  return source(`${folder}/page.html`)
    .replace("/* style */", () => [Frame.siteStyle(root), ...styles.map(source)].join("\n"))
    .replace("<!-- header -->", () => header)
    .replace("/* script */", () => output[0].code.replaceAll("</script", String.raw`<\/script`))
    .concat(Licences.asComment(licences.text()))
}

const styles = ["node_modules/uplot/dist/uPlot.min.css", "workbench/pages/apps/report/style.css"]

/** The report page, without the data of a run. */
export const reportHtml = (): Promise<string> => page("workbench/pages/apps/report", Frame.header("#", []), styles)

/** Adds the pages to the files of the program. */
export const reportPage: Plugin = {
  name: "report-page",
  async generateBundle() {
    const report = await reportHtml()
    const parts = [
      { href: "/", name: "Runs" },
      { href: "/sweeps", name: "Sweeps" }
    ]
    const runs = await page("workbench/pages/apps/runs", Frame.header("/", parts), [
      ...styles,
      "workbench/pages/apps/runs/runs.css"
    ])
    this.emitFile({ type: "asset", fileName: "report.html", source: report })
    this.emitFile({ type: "asset", fileName: "runs.html", source: runs })
  }
}
