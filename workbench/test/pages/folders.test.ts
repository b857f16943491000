import { assert, describe, it } from "@effect/vitest"
import { globSync, readFileSync } from "node:fs"
import { dirname, join } from "node:path"

const root = join(import.meta.dirname, "../../pages")

/** The folders that each folder may import from. Code for Node is in `files`, and only reads the workshop's tasks. */
const allowed = { data: [], views: ["data"], apps: ["data", "views"], files: ["data", "apps/workshop/tasks.ts"] }

const files = globSync("*/**/*.{ts,tsx}", { cwd: root }).map((file) => ({
  file,
  imports: Array.from(readFileSync(join(root, file), "utf8").matchAll(/(?:from |import\()"([^"]+)"/g), ([, to]) => to!)
}))

/** The folder of a file. Each app is a folder of its own. */
const folderOf = (file: string) => /^(apps\/)?\w+/.exec(file)![0]

/** The folders that import a library. */
const using = (library: RegExp) =>
  new Set(files.flatMap(({ file, imports }) => (imports.some((to) => library.test(to)) ? file.split("/")[0] : [])))

describe("the folders of pages", () => {
  it("import each other in one order, and no app imports another", () => {
    assert.isAbove(files.length, 40)
    const wrong = files.flatMap(({ file, imports }) => {
      const own = [`${folderOf(file)}/`, "../", ...allowed[file.split("/")[0] as keyof typeof allowed]]
      const targets = imports.filter((to) => to.startsWith(".")).map((to) => join(dirname(file), to))
      return targets.filter((target) => !own.some((start) => target.startsWith(start))).map((to) => `${file}: ${to}`)
    })
    assert.deepStrictEqual(wrong, [])
  })

  it("keep Node's modules in files, and the browser's libraries in views and apps", () => {
    assert.sameMembers([...using(/^node:/)], ["files"])
    assert.sameMembers([...using(/preact|codemirror|uplot/)], ["views", "apps"])
  })
})
