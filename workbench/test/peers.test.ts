import { assert, it } from "@effect/vitest"
import manifest from "../../package.json" with { type: "json" }

it.each(["effect", "@effect/platform-node"] as const)(
  "the package admits no %s before 4.1.4, which overwrites the header of a journal under Bun",
  (name) => {
    const oldest = manifest.peerDependencies[name].replace("^", "")
    assert.isAtLeast(oldest.localeCompare("4.1.4", "en", { numeric: true }), 0, oldest)
  }
)
