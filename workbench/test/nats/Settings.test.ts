import { assert, describe, it } from "@effect/vitest"
import { Redacted, Result } from "effect"
import * as Settings from "../../nats/Settings.ts"

describe("a server's URL", () => {
  it("has one server or several, at port 4222 by default", () => {
    const address = Result.getOrThrow(Settings.parse("nats://one,nats://two:4333"))
    assert.deepStrictEqual(address.servers, ["one:4222", "two:4333"])
    assert.isFalse(address.isEncrypted)
    assert.strictEqual(Settings.show(address), "nats://one:4222,nats://two:4333")
  })

  it("may have a login, which is not shown", () => {
    const address = Result.getOrThrow(Settings.parse("tls://ada:s%20cret@host"))
    assert.strictEqual(address.user, "ada")
    assert.strictEqual(Redacted.value(address.password!), "s cret")
    assert.strictEqual(Settings.show(address), "tls://host:4222")
    assert.notInclude(JSON.stringify(address), "cret")
    assert.strictEqual(Redacted.value(Result.getOrThrow(Settings.parse("nats://t0ken@host")).token!), "t0ken")
  })

  it("is invalid with another protocol, without a host, or with a malformed escape", () => {
    for (const text of ["", "host:4222", "http://host", "nats://", "nats://a,http://b", "nats://ada:100%@host"]) {
      assert.isTrue(Result.isFailure(Settings.parse(text)), text)
    }
  })

  it("has one login for all its servers, which must not contradict each other", () => {
    for (const text of ["nats://ada:1@a,nats://b", "nats://a,nats://ada:1@b", "nats://ada:1@a,nats://ada:1@b"]) {
      assert.strictEqual(Result.getOrThrow(Settings.parse(text)).user, "ada", text)
    }
    for (const text of ["nats://ada:1@a,nats://ada:2@b", "nats://ada:1@a,nats://b,nats://t0ken@c"]) {
      assert.deepStrictEqual(Settings.parse(text), Result.fail("a list of servers with the same login"), text)
    }
  })

  it("shows no login even if it is invalid", () => {
    assert.strictEqual(Settings.withoutLogin("http://ada:s/e,c@ret@host"), "http://…@host")
    assert.strictEqual(Settings.withoutLogin("ada:secret@host"), "…@host")
    assert.strictEqual(Settings.withoutLogin("localhost:4222"), "localhost:4222")
  })
})
