/** Anomalies of growing sets. */
import { canonical, kind } from "../../data/JsonValue.ts"
import type { Descriptions } from "./Description.ts"

type Read = { node: string; value: unknown }

/**
 * - `known`: the entry that proves that the value is in the set: its acknowledgement, or a read.
 * - `began`: the entry at which the last read began.
 * - `alike`: an element of that read which differs from the value only in its JSON type.
 */
type Lost = Read & { known: number; wasAcknowledged: boolean; began: number; alike: unknown }

const inGeneral = "a read lacks a value if no message brought it to the node, or if the node did not keep or return it."

export const sets = {
  lost: {
    headline: "A value is lost.",
    meaning: "A value was acknowledged or read, and the read that began last does not contain it.",
    sentence: ({ alike, began, known, value, wasAcknowledged }: Lost, { at }) =>
      `The value ${canonical(value)} was ${wasAcknowledged ? "acknowledged" : "read"}${at(known)}, but the last ` +
      `read${at(began)} ` +
      (alike === undefined
        ? "does not contain it"
        : `has ${canonical(alike)} for it: ${kind(alike)} for ${kind(value)}`),
    remark: ({ value }: Lost) => `${canonical(value)} is missing.`,
    inGeneral
  },
  "never-read": {
    headline: "Nothing was tested.",
    isUntested: true,
    meaning: "The last reads contained none of the values. The verdict is unknown.",
    sentence: () => "The last reads confirmed no value, so nothing was tested"
  },
  duplicated: {
    headline: "One number, twice.",
    meaning: "One read contains a value twice.",
    sentence: ({ node, value }: Read) => `A read of ${node} holds ${canonical(value)} more than once`,
    inGeneral: "a node can receive a value several times, and has to return it once."
  },
  phantom: {
    headline: "No client sent that.",
    meaning: "A read contains a value that no client had sent by then.",
    sentence: ({ node, value }: Read) => `A read of ${node} holds ${canonical(value)}, which no client had sent`,
    inGeneral:
      "a read may contain only the values that clients sent in this test: nothing else from their messages, and no data of an earlier test.",
    isRoot: true
  },
  "wrong-type": {
    headline: "A number became a text.",
    meaning: "A read contains a value in another JSON type than it was sent in, such as a string for a number.",
    sentence: ({ node, sent, value }: Read & { sent: unknown }) =>
      `A read of ${node} holds ${canonical(value)}, which was sent as ${canonical(sent)}: ${kind(value)} for ${kind(sent)}`,
    inGeneral:
      "a value has to keep its JSON type in every message and variable. The keys of an object are always strings.",
    isRoot: true
  },
  forgotten: {
    headline: "A node forgot a value.",
    meaning: "A node returned a value, and lacks it in a read that began later.",
    sentence: ({ entry, node, seen, value }: Read & { seen: number; entry: number }, { at }) =>
      `${node} returned ${canonical(value)}${at(seen)}, but a later read of it${at(entry)} lacks it`,
    remark: ({ value }: Read) => `${canonical(value)} is missing.`
  },
  "sets-disagree": {
    name: "final-reads-disagree",
    headline: "The nodes disagree.",
    meaning: "The final read of one node lacks a value that was known before, and that another node's final read has.",
    sentence: ({ holder, node, value }: Read & { holder: string; entry: number }) =>
      `The final read of ${node} lacks ${canonical(value)}, which the final read of ${holder} holds`,
    remark: ({ value }: Read) => `${canonical(value)} is missing.`,
    inGeneral
  }
} satisfies Descriptions
