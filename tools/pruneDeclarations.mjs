/** `tsc` writes a declaration and its map for every module in `lib`. This deletes those that no entry leads to. */
import { globSync, readFileSync, rmSync } from "node:fs"
import { dirname, join, normalize } from "node:path"

const { exports: entries } = JSON.parse(readFileSync("package.json", "utf8"))
const needed = new Set(Object.values(entries).flatMap(({ types }) => (types === undefined ? [] : normalize(types))))
// Iterating a set also visits the files that are added meanwhile.
for (const file of needed) {
  const code = readFileSync(file, "utf8").replaceAll(/\/\*\*.*?\*\//gs, "")
  for (const [, path] of code.matchAll(/"(\.{1,2}\/[^"]+)\.tsx?"/g)) {
    needed.add(join(dirname(file), `${path}.d.ts`))
  }
}
for (const file of globSync("lib/**/*.d.ts").filter((each) => !needed.has(each))) {
  rmSync(file)
  rmSync(`${file}.map`)
}
