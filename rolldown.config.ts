import { execFileSync } from "node:child_process"
import { existsSync, readdirSync, readFileSync } from "node:fs"
import { basename, dirname, join, relative } from "node:path"
import { build, defineConfig, type Plugin } from "rolldown"
import { compiledEagerly } from "./tools/build/compiledEagerly.ts"
import { digestOf } from "./tools/build/digest.ts"
import * as Licences from "./tools/build/Licences.ts"
import { onlyUsedExports } from "./tools/build/onlyUsedExports.ts"
import { reportPage } from "./tools/build/report.ts"

/** The commit that is built; undefined outside a clone, or without git. */
const commit = (): string | undefined => {
  // A parent folder may be a clone of another repository.
  if (!existsSync(join(import.meta.dirname, ".git"))) {
    return undefined
  }
  try {
    return execFileSync("git", ["describe", "--always", "--dirty", "--abbrev=40", "--exclude=*"], {
      cwd: import.meta.dirname,
      encoding: "utf8",
      stdio: ["ignore", "pipe", "ignore"]
    }).trim()
  } catch {
    return undefined
  }
}

/** A digest of the sources, if the commit does not identify them. */
const sources = (commit: string | undefined): string | undefined =>
  commit === undefined || commit.endsWith("-dirty") ? digestOf(import.meta.dirname) : undefined

const built = commit()
const define = {
  GLOMERS_COMMIT: JSON.stringify(built) ?? "undefined",
  GLOMERS_SOURCES: JSON.stringify(sources(built)) ?? "undefined"
}

/** Adds the files that `glomers init` writes to those of the program. */
const templates: Plugin = {
  name: "templates",
  generateBundle() {
    const folder = join(import.meta.dirname, "workbench/cli/commands/init/templates")
    for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true }).filter((each) => each.isFile())) {
      const file = join(entry.parentPath, entry.name)
      this.emitFile({ type: "asset", fileName: join("templates", relative(folder, file)), source: readFileSync(file) })
    }
  }
}

/** Adds the C sources of the library that runs processes in simulated time. */
const native: Plugin = {
  name: "native",
  generateBundle() {
    const folder = join(import.meta.dirname, "workbench/world/guests/lockstep/native")
    for (const name of readdirSync(folder)) {
      this.emitFile({ type: "asset", fileName: join("native", name), source: readFileSync(join(folder, name)) })
    }
  }
}

const licences = Licences.make()

const target = { target: "node26" } as const

/**
 * The files of a node, apart from one for Raft and one for each import of `load.ts`. Every further file would slow down
 * a start, so all code that is not specific to those stays in the first.
 */
const groups = [
  { name: "startNode", test: (id: string) => !ofChallenge.test(id) && !ofRaft.test(id) && !ofReplication.test(id) },
  { name: "replication", test: (id: string) => ofReplication.test(id) }
]
const ofChallenge = /\/src\/challenges\/(?!shared)[^/]+\//
const ofRaft = /\/src\/(raft\.ts|services\/(raft\/|namespaces\/Raft))/
const ofReplication = /\/src\/(replication\.ts|services\/replication\/|challenges\/shared\/(Lamport|Optimistic))/

/**
 * Builds the code of a node separately from the other commands. In a single build they would share chunks of Effect, and a
 * node would load code that only the other commands need.
 */
const node: Plugin = {
  name: "node",
  // Only for `main.ts`. The command `node` shares errors and services with the command line, so it needs their bundle.
  resolveId: (source) =>
    source === "./commands/node/startNode.ts" ? { id: "./glomers-node.mjs", external: true } : undefined,
  async generateBundle() {
    const { output } = await build({
      input: join(import.meta.dirname, "workbench/cli/commands/node/startNode.ts"),
      platform: "node",
      plugins: [onlyUsedExports, licences.plugin],
      write: false,
      transform: target,
      preserveEntrySignatures: "allow-extension",
      output: {
        format: "esm",
        minify: true,
        charset: "ascii",
        entryFileNames: "glomers-node.mjs",
        chunkFileNames: ({ facadeModuleId, name }) =>
          `glomers-node-${name === "challenge" ? basename(dirname(facadeModuleId!)) : name}.mjs`,
        codeSplitting: { groups }
      }
    })
    for (const chunk of output.filter((file) => file.type === "chunk")) {
      this.emitFile({ type: "asset", fileName: chunk.fileName, source: compiledEagerly(chunk.code) })
    }
  }
}

/** Adds the licences of the program. It must follow {@link node}, whose build adds modules. Each page has its own. */
const licenceFile: Plugin = {
  name: "licence-file",
  generateBundle() {
    this.emitFile({ type: "asset", fileName: Licences.fileName, source: licences.text() })
  }
}

// Maelstrom starts a single file, which runs without node_modules. Code that a node does not need is in
// chunks beside it.
export default defineConfig({
  input: { glomers: "workbench/cli/main.ts" },
  platform: "node",
  plugins: [onlyUsedExports, node, reportPage, templates, native, licences.plugin, licenceFile],
  transform: { ...target, define },
  output: {
    dir: "dist",
    format: "esm",
    minify: true,
    entryFileNames: "[name].mjs",
    chunkFileNames: "glomers-[name].mjs",
    cleanDir: true
  }
})
