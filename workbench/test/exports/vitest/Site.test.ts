import { assert, describe, it } from "@effect/vitest"
import * as Site from "../../../exports/vitest/Site.ts"

describe.each(["/home/my project", "/home/my project (1)", "/home/a (b) (c)/d (e"])("in the folder %s", (folder) => {
  it.each([
    `${folder}/a.test.ts:3:7`,
    `file://${folder}/a.test.ts:3:7`,
    `transfer (${folder}/a.test.ts:3:7)`,
    `Object.next [as run] (file://${folder}/a.test.ts:3:7)`
  ])("the frame %s gives the file and the line", (frame) =>
    assert.strictEqual(
      Site.placeOf({ stack: `Error\n    at ${frame}\n    at next (x.ts:1:1)` }),
      `${folder}/a.test.ts:3`
    )
  )
})
