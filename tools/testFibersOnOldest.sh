#!/usr/bin/env bash
# Runs the tests of fibers on the oldest versions that the peer ranges of package.json admit. The order of fibers
# depends on details of Effect's runtime and of Vitest's runner. It works on a copy, so the checkout keeps its packages.
# It also runs the test of a fault that only the oldest Effect has, and the tests of the codec, which copies nodes of
# Effect's syntax trees. The tests of a test node's clock, restart and slips depend on the runtime too.
set -euo pipefail
cd "$(dirname "$0")/.."
PATH="$PWD/node_modules/.bin:$PATH"

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT

node --input-type module - > "$folder/package.json" <<'END'
import manifest from "./package.json" with { type: "json" }

const peers = Object.entries(manifest.peerDependencies)
const dependencies = Object.fromEntries(peers.map(([name, range]) => [name, /\d+\.\d+\.\d+/.exec(range)[0]]))
console.log(JSON.stringify({ type: "module", version: manifest.version, dependencies }))
END
cp -R src test workbench examples tsconfig.json "$folder"

cd "$folder"
npm install --prefix . --no-audit --no-fund --loglevel error
cat > vitest.config.mjs <<'END'
const root = import.meta.dirname

export default {
  resolve: {
    alias: [
      { find: /^glomers$/, replacement: `${root}/src/index.ts` },
      { find: /^glomers\/(client|protocol|raft|replication)$/, replacement: `${root}/src/$1.ts` },
      { find: /^glomers\/(.*)$/, replacement: `${root}/workbench/exports/$1.ts` }
    ]
  },
  test: { isolate: false, maxWorkers: 1, testTimeout: 600_000, include: ["**/*.{test,oldest}.ts"] }
}
END
node_modules/.bin/vitest run test/challenges/stepSize test/services/{transport/makeClockPatient,node/slips,node/withLateReplies} test/protocol/{JsonCodec,everySchema,generatedSchemas} examples/wallet workbench/test/exports/vitest/{fibers,setup,runners.oldest,FailedTest,RealWork,TraceText} workbench/test/world/time/FiberRuntime
