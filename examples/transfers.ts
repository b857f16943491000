/** A bank on Raft. A transfer takes effect exactly once, whichever node fails. */
import { Effect, HashMap, Option, Schema } from "effect"
import { Rpc, RpcError, Rpcs } from "glomers"
import { Raft } from "glomers/raft"

const Transfer = Schema.Struct({ from: Schema.String, to: Schema.String, amount: Schema.Natural })
const balance = { balance: Schema.Int }

export const Bank = Rpcs.make(
  Rpc.make("transfer", { request: { id: Schema.String, transfer: Transfer }, reply: balance, isIdempotent: true }),
  Rpc.make("balance", { request: { account: Schema.String }, reply: balance, isIdempotent: true })
)

type Balances = HashMap.HashMap<string, number>

/** Every account opens with 100. */
const balanceOf = (balances: Balances, account: string): number =>
  Option.getOrElse(HashMap.get(balances, account), () => 100)

const add = (balances: Balances, account: string, amount: number): Balances =>
  HashMap.set(balances, account, balanceOf(balances, account) + amount)

/** The result is the sender's new balance, or `null` if that balance is too low. */
const apply = (balances: Balances, { amount, from, to }: typeof Transfer.Type): readonly [number | null, Balances] => {
  const next = add(add(balances, from, -amount), to, amount)
  return balanceOf(balances, from) < amount ? [null, balances] : [balanceOf(next, from), next]
}

const toReply = (left: number | null): Effect.Effect<{ readonly balance: number }, RpcError> =>
  left === null
    ? Effect.fail(new RpcError.PreconditionFailed({ text: "the balance is too low" }))
    : Effect.succeed({ balance: left })

export const layer = Bank.toLayer(
  Effect.gen(function* () {
    const bank = yield* Raft.replicate({
      name: "bank",
      initial: HashMap.empty<string, number>(),
      command: Transfer,
      apply,
      element: Schema.Tuple([Schema.String, Schema.Int]),
      snapshot: HashMap.toEntries,
      restore: HashMap.fromIterable,
      result: Schema.NullOr(Schema.Int)
    })
    return {
      transfer: ({ id, transfer }) => Effect.flatMap(bank.submit(transfer, { commandId: id }), toReply),
      balance: ({ account }) => Effect.map(bank.get, (balances) => ({ balance: balanceOf(balances, account) }))
    }
  })
)
