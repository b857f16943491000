import { createHash } from "node:crypto"
import { readdirSync, readFileSync } from "node:fs"
import { join, relative } from "node:path"

/** A digest of the names and contents of the sources in a clone: the solutions, and the code of the workbench. */
export const digestOf = (root: string): string => {
  const hash = createHash("sha256")
  const files = ["src", "workbench"]
    .flatMap((folder) => readdirSync(join(root, folder), { recursive: true, withFileTypes: true }))
    .filter((entry) => entry.isFile())
    .map((entry) => relative(root, join(entry.parentPath, entry.name)))
    .filter((file) => !/^workbench[/\\](test|testbed|bench|docs)[/\\]/.test(file))
  for (const file of files.toSorted()) {
    const content = readFileSync(join(root, file))
    hash.update(`${file} ${content.length} `).update(content)
  }
  return hash.digest("hex").slice(0, 12)
}
