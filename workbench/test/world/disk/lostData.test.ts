import { assert, describe, it } from "@effect/vitest"
import * as SimulatedDisk from "../../../world/disk/SimulatedDisk.ts"
import * as Seeds from "../../../world/time/Seeds.ts"

const losses = (change: (file: SimulatedDisk.SimulatedFile) => void) =>
  new Set(
    Array.from({ length: 20 }, (_, seed) => {
      const file = new SimulatedDisk.SimulatedFile()
      file.append(Uint8Array.of(1, 2))
      file.sync(SimulatedDisk.latestChange)
      change(file)
      file.append(Uint8Array.of(1, 2, 3))
      return file.lose(Seeds.random(String(seed), "disk"))
    })
  )

describe("the kind of data that a crash lost", () => {
  it("is known to a file, which tells synced data from other data", () => {
    assert.deepStrictEqual(
      losses(() => {}),
      new Set([undefined, "unsynced"])
    )
    assert.include([...losses((file) => file.truncate(0))], "synced")
  })
})
