import { assert, describe, it } from "@effect/vitest"
import { Option } from "effect"
import * as CommonFlags from "../../../cli/command-flags/CommonFlags.ts"

describe("--http", () => {
  it.each([
    ["8080", "127.0.0.1", 8080],
    ["0.0.0.0:80", "0.0.0.0", 80],
    ["build-box:0", "build-box", 0],
    ["[::1]:8080", "::1", 8080]
  ])("accepts %s", (text, host, port) => {
    assert.deepStrictEqual(Option.getOrThrow(CommonFlags.parseHttp(text)), { host, port })
  })

  it.each(["", "x", ":8080", "65536", "http://host:80", "host", "::1:80", "8080 "])("refuses %j", (text) =>
    assert.isTrue(Option.isNone(CommonFlags.parseHttp(text)))
  )

  it("gives each node on a machine its own port, in the syntax of the flag", () => {
    assert.strictEqual(CommonFlags.httpOfNode({ host: "127.0.0.1", port: 8080 }, 2), "127.0.0.1:8082")
    assert.strictEqual(CommonFlags.httpOfNode({ host: "::", port: 8080 }, 0), "[::]:8080")
    assert.strictEqual(CommonFlags.httpOfNode({ host: "::", port: 0 }, 2), "[::]:0")
  })
})
