/**
 * Bundles `main.ts` into the program `bundle/main.mjs`. Run `node bundle.mjs` again after each change.
 *
 * Without a bundle, every node loads hundreds of modules, so a large cluster can miss the time limit for `init`.
 */
import { writeFileSync } from "node:fs"
import { build } from "rolldown"

process.chdir(import.meta.dirname)

await build({
  input: { node: "main.ts" },
  platform: "node",
  transform: { target: "node20" },
  output: {
    dir: "bundle",
    entryFileNames: "[name].mjs",
    chunkFileNames: "[name].mjs",
    codeSplitting: { groups: [{ name: "libraries", test: /node_modules/ }] },
    comments: { jsdoc: false },
    sourcemap: true
  }
})

// With a source map, stack traces name the lines of your own files. The libraries are loaded before source maps are
// enabled, because reading their large map would slow down every start.
const program = `#!/usr/bin/env node
import './libraries.mjs'
process.setSourceMapsEnabled?.(true)
await import('./node.mjs')
`
writeFileSync("bundle/main.mjs", program, { mode: 0o755 })
