import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestNode } from "../../../src/index.ts"
import * as DiskChoice from "../../../src/services/storage/DiskChoice.ts"
import { layer, Registers } from "../../support/services/registers.ts"
import * as LogRecorder from "../../support/services/LogRecorder.ts"

const folders = [{}, { dataDir: "data" }, { hasUsualFolder: true }, { dataDir: "data", hasUsualFolder: true }]

const onDisk = { name: "raft", levels: ["memory", "synced"] } as const

const chosen = (durability?: "memory" | "synced") =>
  folders
    .map((flags) => DiskChoice.make(onDisk, { ...flags, durability }))
    .map(({ folder, level, problem }) => problem ?? `${level} ${folder}`)

describe("the disk of a node", () => {
  it.each([
    [onDisk, "replicated"],
    [{ name: "echo" }, "replicated"],
    [{ name: "echo" }, "synced"]
  ] as const)("of %j is the same with and without the level %s, which is without effect", (strategy, durability) => {
    for (const flags of folders) {
      const without = DiskChoice.make(strategy, flags)
      const { remarks, ...choice } = DiskChoice.make(strategy, { ...flags, durability })
      assert.deepStrictEqual({ ...choice, remarks: remarks.slice(1) }, without)
      assert.include(remarks[0], `without effect on ${strategy.name}`)
    }
  })

  it("is its named folder, or else its usual folder, unless the level is memory", () => {
    const stored = ["synced named", "synced usual", "synced named"]
    assert.deepStrictEqual(chosen(), ["memory none", ...stored])
    assert.deepStrictEqual(chosen("synced"), ["--durability synced requires --data-dir", ...stored])
    assert.deepStrictEqual(chosen("memory"), Array(4).fill("memory none"))
  })
})

describe("a local fold at the level replicated", () => {
  const options = { durability: "replicated", settings: LogRecorder.make().layer } as const

  it.effect("is refused on a node with peers, which would not have its items", () =>
    Effect.gen(function* () {
      const node = yield* TestNode.run(layer("local"), { ...options, nodeIds: ["n0", "n1"], id: "n0" })
      assert.match(String((yield* node.init)["text"]), /"registers" is a local fold.*synced/)
    })
  )

  it.effect("works on a node without peers", () =>
    Effect.gen(function* () {
      const node = yield* TestNode.start(layer("local"), { ...options, nodeIds: ["n0"], id: "n0" })
      const entry = { key: 1, version: 1, value: 7 }
      yield* node.call(Registers.write, entry)
      assert.deepStrictEqual(yield* node.call(Registers.read, {}), { entries: [entry] })
    })
  )
})
