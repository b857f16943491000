import { existsSync } from "node:fs"
import { defineConfig } from "vitest/config"

/** The solutions' tests also run in a copy of the repository that has no workbench. */
const hasWorkbench = existsSync(`${import.meta.dirname}/workbench`)

/** Builds the program once for all files that run it as it is shipped. */
const globalSetup = ["workbench/test/support/cli/buildProgram.ts"]

/**
 * Tests that are slow by nature: much simulated time, long lines, many processes, pages in a browser. The short gate runs
 * them in turn.
 */
const slow = "{test,workbench/test}/**/*.slow.test.ts"

/**
 * Tests that start processes, compilers among them. The two tests that report which lists lack a new flag or challenge
 * are left out: they start no process, and `npm test` has to run them.
 */
const processes = [
  "workbench/test/cli/**/!(surface|maelstromPage).test.ts",
  "workbench/test/pages/files/Drawings.test.ts",
  "workbench/test/nats/**/*.test.ts",
  "workbench/test/world/{guests,hosts/process}/**/*.test.ts",
  "workbench/test/stored-runs/{Maelstrom*,SweepRecord}.test.ts"
]

/** Property tests over many seeds, of which the short gate runs a tenth. */
const sweeps = "workbench/test/**/*.sweep.test.ts"

/** Every command line of the docs, as it is written there. */
const docs = "workbench/test/docs/docs.test.ts"

/** The workbench's tests that simulate little or nothing. `npm test` runs them beside the tests of the solutions. */
const quick = [
  "workbench/test/architecture.test.ts",
  "workbench/test/{data,docs,gate,plan,record}/**/!(TestPlan).test.ts",
  "workbench/test/workloads/CustomWorkload.test.ts",
  "workbench/test/cli/**/{surface,maelstromPage}.test.ts",
  "examples/!(account|bank).test.ts"
]

/** The tests of the package, and the examples for Effect's cluster. They import `glomers`, which needs Vite's alias. */
const exported = ["workbench/test/exports/**/*.test.ts", "examples/{account,bank}.test.ts"]

/** Lets Node load the files itself. Vite turns every import into a getter, which slows a simulation by 10 to 20 %. */
const experimental = { viteModuleRunner: false, nodeLoader: false }

/** The projects of `npm run test:all`. Vitest starts them in this order, by name, so the last files are short ones. */
const longProjects = [
  { name: "docs", include: [docs], globalSetup },
  { name: "exports", include: exported, globalSetup },
  // The tests of the services again, with random orders of fibers. The excluded ones start processes or no fibers,
  // count the traffic on links that keep their order, or rely on fibers taking turns.
  {
    name: "fibers",
    include: ["test/services/**/*.test.ts"],
    exclude: [
      "test/services/storage/**",
      "test/services/{raft/invariants,raft/slowLinks,replication/Step,replication/slowLinks}.test.ts",
      "test/services/replication/Backlog.test.ts",
      slow
    ],
    setupFiles: ["workbench/exports/fibers.ts"],
    repeats: Number(process.env["SEEDS"] ?? 3),
    experimental
  },
  { name: "program", include: processes, exclude: [slow, sweeps], globalSetup },
  { name: "slow", include: [slow], exclude: exported, globalSetup, experimental },
  { name: "sweeps", include: [sweeps], globalSetup, experimental },
  {
    name: "workbench",
    include: ["workbench/test/**/*.test.ts"],
    exclude: [slow, sweeps, ...quick, ...processes, ...exported],
    experimental
  }
]

/** The project of `npm test`: tests that run within one process, in seconds. */
const unit = {
  name: "unit",
  include: ["test/**/*.test.ts", ...(hasWorkbench ? quick : [])],
  exclude: [slow, sweeps, docs]
}

export default defineConfig({
  resolve: {
    alias: [
      { find: /^glomers$/, replacement: `${import.meta.dirname}/workbench/exports/index.ts` },
      { find: /^glomers\/(.*)$/, replacement: `${import.meta.dirname}/workbench/exports/$1.ts` }
    ]
  },
  test: {
    // Vitest leaves a core alone; half of the tests wait for processes that they have started.
    maxWorkers: "100%",
    // Ends a test that hangs. Most tests take seconds, but sweeps and compilers need minutes on a slow machine.
    testTimeout: 600_000,
    hookTimeout: 600_000,
    // For guests in JavaScript, see `JavaScript.flags`.
    execArgv: ["--experimental-vm-modules", "--experimental-import-meta-resolve"],
    // Tests share no state, and a worker per file would load Effect 120 times.
    isolate: false,
    setupFiles: ["test/support/propertySeed.ts"],
    projects: [unit, ...(hasWorkbench ? longProjects : [{ name: "slow", include: [slow] }])].map((test) => ({
      extends: true,
      test
    }))
  }
})
