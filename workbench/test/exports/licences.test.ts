import { assert, describe, expect, inject, it, onTestFinished } from "@effect/vitest"
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { build } from "rolldown"
import manifest from "../../../package.json" with { type: "json" }
import * as Licences from "../../../tools/build/Licences.ts"
import { packagesIn } from "../support/exports/Packed.ts"

/** The licences of a bundle of `main.js`, in a project whose folder `node_modules` has these files. */
const licencesOf = async (main: string, files: Record<string, string>): Promise<string> => {
  const folder = mkdtempSync(join(tmpdir(), "glomers-licences-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  for (const [name, text] of Object.entries(files)) {
    const file = join(folder, "node_modules", name)
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, text)
  }
  writeFileSync(join(folder, "main.js"), main)
  const licences = Licences.make()
  await build({ input: join(folder, "main.js"), plugins: [licences.plugin], write: false, output: { minify: true } })
  return licences.text()
}

/** The files of a package in a folder of `node_modules`, without a licence. */
const unlicensed = (folder: string, code = "export const run = () => console.log(1)") => ({
  [`${folder}/package.json`]: JSON.stringify({
    name: folder.split("node_modules/").at(-1),
    version: "1.0.0",
    license: "MIT",
    type: "module",
    sideEffects: false
  }),
  [`${folder}/index.js`]: code
})

describe("the licences of a bundle", () => {
  it("are those of the packages that it contains, however deep, and not of packages that the bundler drops", async () => {
    const text = await licencesOf('import { run } from "@a/outer"; import "unused"; run()', {
      ...unlicensed("@a/outer", 'import * as Inner from "inner"; export const run = () => console.log(Inner.run())'),
      "@a/outer/LICENSE.md": "The terms of outer",
      "@a/outer/NOTICE": "The notice of outer",
      ...unlicensed("@a/outer/node_modules/inner", "/* Copyright (c) 2020 Upstream */\nexport const run = Date.now"),
      "@a/outer/node_modules/inner/license": "The terms of inner",
      ...unlicensed("unused")
    })
    assert.deepStrictEqual(packagesIn(text), ["@a/outer", "glomers", "inner"])
    assert.include(text, "@a/outer 1.0.0\n\nThe terms of outer\n\nThe notice of outer\n")
    assert.include(text, "inner 1.0.0\n\nThe terms of inner\n\n/* Copyright (c) 2020 Upstream */\n")
  })

  it.each([{}, { "bare/LICENSE": "\n" }, { "bare/NOTICE": "A notice" }])(
    "fail the build if a package has no text of its licence, with the files %j",
    (files) =>
      expect(licencesOf('import { run } from "bare"; run()', { ...unlicensed("bare"), ...files })).rejects.toThrow(
        "contains bare 1.0.0, which has no licence file"
      )
  )

  it("cannot end their comment in a page", () => {
    assert.strictEqual(Licences.asComment("a --> b --!> c\n"), "<!--\na -- > b --! > c\n-->\n")
  })
})

const built = (file: string) => readFileSync(join(dirname(inject("executable")), file), "utf8")

describe("the built program", () => {
  it("has the licences of its packages, and of the code that they embed", () => {
    const text = built("LICENSES.txt")
    const expected = ["glomers", "effect", "@nats-io/nats-core", "tweetnacl", "echarts", "zrender", "swagger-ui-dist"]
    assert.includeMembers(packagesIn(text), expected)
    assert.notInclude(packagesIn(text), "vitest")
    for (const holder of ["SmartBear", "Jed Watson", "Mike Bostock", "Tomas Della Vedova"]) {
      assert.include(text, holder)
    }
  })

  it("takes the licence of Swagger UI from the version that Effect embeds", () => {
    const [, version] = /PACKAGE_VERSION:\W+([\d.]+)/.exec(built("glomers-httpApiSwagger.mjs"))!
    assert.strictEqual(manifest.devDependencies["swagger-ui-dist"], version)
  })

  it.each(["report.html", "runs.html"])("ends %s with the licences of its script, its styles and its font", (page) => {
    const [, comment] = built(page).split("</html>\n<!--")
    const font = "@fontsource-variable/atkinson-hyperlegible-next"
    assert.includeMembers(packagesIn(comment!), ["glomers", "preact", "uplot", font])
    assert.include(comment, "SIL OPEN FONT LICENSE")
  })
})
