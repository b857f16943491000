import { assert, layer } from "@effect/vitest"
import { Effect } from "effect"
import { Bundle } from "../../../support/cli/Bundle.ts"
import { line, start } from "../../../support/cli/Process.ts"

const init = line({ type: "init", msg_id: 1, node_id: "n1", node_ids: ["n1"] })

const transaction = (id: number, operations: string) =>
  `{"src":"c1","dest":"n1","body":{"type":"txn","msg_id":${id},"txn":[${operations}]}}\n`

const times = (count: number, item: string) => `${item},`.repeat(count).slice(0, -1)

const write = (value: string) => `["w",1,${value}]`

/** The operations of a transaction past a limit, and the code and text of its error. */
const excesses: { readonly [name: string]: readonly [() => string, number, string] } = {
  "a reply of a gigabyte": [() => times(1_000, `["r",1,null]`), 12, "the reply would be longer than"],
  "15 million levels": [() => write("[".repeat(15e6) + "]".repeat(15e6)), 12, "deeper than 1000 levels"],
  "a million operations": [() => times(1e6, write("1")), 12, "larger than 1000000 values"],
  "ten million objects": [() => write(`[${times(1e7, "{}")}]`), 12, "larger than 1000000 values"],
  "300 million characters": [() => write(`"${"x".repeat(3e8)}"`), 12, "longer than 32 Mi characters"]
}

layer(Bundle.layer, { excludeTestServices: true })("a node with a heap of 256 MB", (it) => {
  for (const [name, [operations, code, text]] of Object.entries(excesses)) {
    it.effect(`answers a request for ${name} with an error, and goes on`, () =>
      Effect.gen(function* () {
        const node = yield* start(["node", "6a"], { env: { NODE_OPTIONS: "--max-old-space-size=256" } })
        yield* node.write(init + transaction(2, write(`"${"x".repeat(1e6)}"`)))
        yield* node.write(transaction(3, operations()) + transaction(4, write("7")))
        yield* node.endInput
        const [, , refusal, next] = (yield* node.messages).map(({ body }) => body)
        assert.deepStrictEqual<unknown>([refusal?.in_reply_to, refusal?.["code"]], [3, code])
        assert.include(refusal?.["text"], text)
        assert.deepStrictEqual<unknown>([next?.in_reply_to, next?.type], [4, "txn_ok"])
      })
    )
  }
})
