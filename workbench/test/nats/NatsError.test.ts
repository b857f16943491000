import { assert, describe, it } from "@effect/vitest"
import { NoRespondersError } from "@nats-io/transport-node"
import { fromClient } from "../../nats/NatsError.ts"

const named = (name: string, message = "") => Object.assign(new Error(message), { name })

const textFor = (subject: string) => fromClient(new NoRespondersError(subject)).text

describe("an error of the client", () => {
  it("is definite if the request had no effect, and indefinite if that is unknown", () => {
    assert.strictEqual(fromClient(named("JetStreamNotEnabled"))._tag, "Disconnected")
    assert.strictEqual(fromClient(named("AuthorizationError"))._tag, "Refused")
    assert.strictEqual(fromClient(Object.assign(new Error("wrong last sequence"), { code: 10071 }))._tag, "Refused")
    // A cluster of servers that has just started may not have enough peers for all replicas.
    assert.strictEqual(fromClient(Object.assign(new Error("no suitable peers"), { code: 10005 }))._tag, "Disconnected")
    assert.strictEqual(fromClient(named("TimeoutError", "timeout"))._tag, "NoAnswer")
    assert.strictEqual(fromClient("?")._tag, "NoAnswer")
  })

  it("suggests a removed bucket only if the unanswered request was addressed to a bucket", () => {
    assert.include(textFor("$KV.values.k"), "was removed")
    assert.include(textFor("$JS.API.DIRECT.GET.KV_values.$KV.values.k"), "was removed")
    assert.notInclude(textFor("$JS.API.STREAM.NAMES"), "was removed")
  })

  it("has a plain text, which names the remedy if there is one", () => {
    assert.match(fromClient(named("JetStreamNotEnabled", "jetstream is not enabled")).text, /nats-server -js has it/)
    assert.match(fromClient(Object.assign(new Error("no suitable peers"), { code: 10005 })).text, /peers: .*--replicas/)
    assert.strictEqual(fromClient(named("TimeoutError", "timeout")).text, "NATS gave no answer in time")
  })
})
