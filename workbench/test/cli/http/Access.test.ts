import { assert, describe, it } from "@effect/vitest"
import { Headers } from "effect/http"
import { isForeign, isOwnHost, refusalOf } from "../../../cli/http/Access.ts"

describe("a request's host", () => {
  it.each(["127.0.0.1:8080", "localhost:8080", "LOCALHOST", "[::1]:8080", "192.168.1.7", "build-box:80"])(
    "is accepted if it is %s",
    (host) => assert.isTrue(isOwnHost(host, "Build-Box"))
  )

  it.each([
    undefined,
    "",
    "evil.example",
    "localhost.evil.example:8080",
    "127.0.0.1.evil.example",
    "evil.example@127.0.0.1",
    "127.0.0.1:8080/evil.example",
    "[::1].evil.example"
  ])("is refused as DNS rebinding if it is %s", (host) => assert.isFalse(isOwnHost(host, "127.0.0.1")))
})

describe("a request that changes something", () => {
  const host = "127.0.0.1:8080"

  it.each([{ origin: `http://${host}`, "sec-fetch-site": "same-origin" }, { origin: `http://${host}` }, {}])(
    "is accepted from this server's pages and from programs: %j",
    (headers) => assert.isFalse(isForeign(Headers.fromInput({ host, ...headers })))
  )

  it.each([
    { origin: "http://evil.example" },
    // Another server of this machine.
    { origin: "http://127.0.0.1:3000", "sec-fetch-site": "same-site" },
    // A file of a run, which a node may have written.
    { origin: "null" },
    { "sec-fetch-site": "cross-site" }
  ])("is refused from elsewhere: %j", (headers) => assert.isTrue(isForeign(Headers.fromInput({ host, ...headers }))))
})

const isTaken = (method: "GET" | "HEAD" | "POST", headers: object, takesAnyHost = true) =>
  refusalOf({ method, headers: Headers.fromInput({ host: "locks", ...headers }) }, "0.0.0.0", takesAnyHost) ===
  undefined

describe("a request for an unknown host name", () => {
  it.each([{}, { "sec-fetch-mode": "cors" }])("is taken from a program, but only by a node: %j", (headers) => {
    assert.isTrue(isTaken("POST", headers))
    assert.isFalse(isTaken("POST", headers, false))
  })

  it.each([
    ["POST", { origin: "http://locks" }],
    ["POST", { origin: "null" }],
    ["POST", { "sec-fetch-site": "same-origin" }],
    ["GET", {}],
    ["HEAD", {}]
  ] as const)("is refused if a rebound page could send it: %s %j", (method, headers) =>
    assert.isFalse(isTaken(method, headers))
  )
})
