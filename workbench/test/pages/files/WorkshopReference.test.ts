import { assert, describe, it } from "@effect/vitest"
import { official } from "../../../../src/challenges/Official.ts"
import * as WorkshopReference from "../../../pages/files/WorkshopReference.ts"
import { services } from "../../../../src/protocol/Services.ts"
import { workloads } from "../../../workloads/Workloads.ts"

describe("the reference of the workshop", () => {
  it("has the fields of a request and of its answer, with types and an example", () => {
    const poll = WorkshopReference.requestsOf(workloads.kafka.rpcs.calls).find(({ type }) => type === "poll")!
    assert.deepStrictEqual(poll.body, {
      example: '{ type: "poll", offsets: { k1: 3 } }',
      fields: [{ name: "offsets", type: "{ any key: whole number }" }]
    })
    assert.deepStrictEqual(poll.answer, {
      example: "{ msgs: { k1: [[3, 99], [4, 123]] } }",
      fields: [{ name: "msgs", type: "{ any key: list of [whole number, anything] }" }]
    })
  })

  it("has a type for each field of an example, in all challenges and services", () => {
    const tests = Object.values(official).map(({ workload }) => workloads[workload].rpcs)
    for (const { calls } of [...tests, ...Object.values(services)]) {
      assert.isNotEmpty(calls)
      for (const { answer, body, type } of WorkshopReference.requestsOf(calls)) {
        for (const { example, fields } of [body, answer]) {
          const names = Object.keys(Function(`return ${example}`)() as object).filter((name) => name !== "type")
          assert.sameMembers(
            fields.map(({ name }) => name),
            names,
            type
          )
        }
      }
    }
  })
})
