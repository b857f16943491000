import { assert, it } from "@effect/vitest"
import { ownPlace, withOwnFrames } from "../../data/StackFrames.ts"

it("finds the line of a test's file that Node itself has loaded for Vitest", () => {
  assert.strictEqual(ownPlace(["    at file:///shop/node.test.ts?vitest=1798786459893:9:11"]), "node.test.ts:9")
})

it("keeps the message and the own frames of a trace, without their folders", () => {
  const message = ["Error: a/b is no string", '  at ["SHOP_NAME"]']
  const frames = [
    "    at load (file:///my shop/node.ts:9:12)",
    "    at /my shop/main.ts:3:1",
    "    at file:///my shop/node_modules/effect/dist/internal/effect.js:850:19"
  ]
  assert.deepStrictEqual(withOwnFrames([...message, ...frames].join("\n")).split("\n"), [
    ...message,
    "    at load (node.ts:9:12)",
    "    at main.ts:3:1"
  ])
})

it.each([
  ["main.list.Keys[go.shape.int].func1()", "/usr/local/go/src/maps/iter.go:27", "main.go:40"],
  ["main.list.Values[go.shape.int].func1()", "slices/iter.go:40", "main.go:40"],
  ["main.list.OnceFunc.func2()", "/sdk/src/sync/oncefunc.go:27", "main.go:40"],
  ["main.list.All.func1()", "/app/src/iter.go:5", "iter.go:5"],
  ["main.list.All.func1()", "/app/maps/iter.go:5", "iter.go:5"]
])("places Go's inlined closure %s of %s at %s", (name, path, place) => {
  assert.strictEqual(ownPlace([`  ${name}`, `      ${path} +0x95`, "  main.list()", "      /app/main.go:40"]), place)
})
