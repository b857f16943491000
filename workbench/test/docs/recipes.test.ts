import { readFileSync } from "node:fs"
import { join } from "node:path"
import { assert, it } from "@effect/vitest"

it("the first recipe for a cluster starts a server that syncs every write", () => {
  const page = readFileSync(join(import.meta.dirname, "../../docs/clusters.md"), "utf8")
  const [, recipe] = /```sh\n([^`]*nats-server [^`]*)```/.exec(page)!
  assert.match(recipe!, /sync_interval: always.* > (\S+)\nnats-server -c \1 /)
})
