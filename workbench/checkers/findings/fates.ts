/** The fate of a value in words, and the hints that follow from it. */
import type { Anomaly } from "../Verdict.ts"
import type { Transfer } from "../../record/Transfers.ts"
import type { ValueLife } from "../../explain/ValueLife.ts"
import { canonical, label } from "../../data/JsonValue.ts"
import { onlyMemory, resend } from "./Cause.ts"
import { seconds } from "./Description.ts"
import { list } from "../../data/list.ts"
import { logs } from "./logs.ts"

/** An anomaly with the part of its `Evidence` that is put into words. */
export type Proof = Anomaly & { readonly life?: ValueLife; readonly messages: ReadonlyArray<Transfer> }

/** The fate of the value that an anomaly is about, if there is one. */
export const fate = ({ finding, life, messages }: Proof): string | undefined => {
  if (life === undefined) {
    return undefined
  }
  const { had, key, lacked, value } = life
  const place = finding !== undefined && finding.kind in logs ? "log" : "key"
  const what = key === undefined ? canonical(value) : `${canonical(value)} of ${place} ${label(key)}`
  const holders = had.map(([node]) => node)
  const [crashed, without] = [true, false].map((held) => lacked.filter((node) => holders.includes(node) === held))
  const lack = (never: string): string =>
    [
      ...(without!.length > 0 ? [`${list(without!)} ${never} ${what}`] : []),
      ...(crashed!.length > 0 ? [`${list(crashed!)} had ${without!.length > 0 ? "it" : what} only before a crash`] : [])
    ].join(", and ")
  switch (life.fate) {
    case "kept": {
      // The value may be in a store, in a form that was not recognised.
      const calls = messages.filter(({ message: { dest, src } }) => holders.includes(src) && /-(kv|tso)$/.test(dest))
      const stores = [...new Set(calls.map(({ message }) => message.dest))]
      return `${list(holders)} never sent ${what} to another node${stores.length > 0 ? `, but called ${list(stores)}` : ""}.`
    }
    case "lost": {
      const missed = messages.flatMap(({ message: { dest }, received }) =>
        received === undefined && lacked.includes(dest) ? dest : []
      )
      const isOnce = new Set(missed).size === missed.length && !missed.some((node) => holders.includes(node))
      return `${isOnce ? "Lost messages were never resent" : "Lost messages were not resent often enough"}: ${lack("never had")}.`
    }
    case "forgotten":
      return `${list(holders)} alone had ${what}, and crashed.`
    case "partial":
      return `${lack("never received")}.`
    case "everywhere": {
      const last = seconds(Math.max(...had.map(([, since]) => since)))
      return had.length === 1 ? `${list(holders)} received ${what} at ${last}.` : `Every node had ${what} by ${last}.`
    }
  }
}

/** Hints that follow from the fate of a value. */
export const questionsOn = ({ fate, had, lacked }: ValueLife): ReadonlyArray<string> =>
  // A node that had the value and lacks it has lost it in a crash.
  byFate[fate === "partial" && lacked.every((node) => had.some(([other]) => other === node)) ? "forgotten" : fate]

const byFate: { readonly [fate in ValueLife["fate"]]: ReadonlyArray<string> } = {
  kept: [
    "No message to another node has what the client sent. Does the function that receives it pass it on?",
    "A node can send a new value to its neighbours at once, or collect new values and send them from time to time. The latter takes far fewer messages."
  ],
  lost: resend,
  forgotten: [
    `${onlyMemory} Which other node could have had the value by then?`,
    "A value survives a crash if another node has it, or if it is synced to the disk and read back after the restart."
  ],
  partial: [
    "Some nodes never received the value. To which nodes does a node send new values, and does it pass on values from other nodes?",
    "If every node passes new values on to all neighbours except the sender, they reach all nodes, as long as the neighbours form a connected graph."
  ],
  everywhere: [
    "Every node received a message with the value. What does its handler do with the value, and could something remove it later?"
  ]
}
