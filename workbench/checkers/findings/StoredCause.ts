/**
 * The kinds of causes that only runs in format 2 or earlier have. Programs may read them, so their types remain. The
 * message of the anomaly ends with their sentence.
 */
import type { Body } from "../../../src/protocol/Message.ts"
import type { Crash } from "../../world/disk/SimulatedDisk.ts"

/** @deprecated No new run has these kinds. Read the `explanation` of an anomaly's evidence instead. */
export type StoredCause = { [Kind in keyof Facts]: Readonly<{ kind: Kind } & Facts[Kind]> }[keyof Facts]

type Sent = { src: string; dest: string; body: Body }
type Moment = { node: string; at: number }
type Addition = Moment & { amount: number }
type Additions = { additions: ReadonlyArray<Addition> }
type Messages = Sent & { amount: number; count: number; at: number }
type Skipped = Moment & { offset: string; origin: string }
type Arrival = Moment & { value: unknown; kept?: unknown; since?: number }

interface Facts {
  "rejected-reply": Moment & { problem: string }
  traffic: Sent & { use: "acknowledged" | "known" | "empty" | "new"; share: number; replies: number }
  "reused-after-crash": Moment & {
    what: "id" | "offset"
    disk?: { left: Crash["left"]; damaged: ReadonlyArray<string> }
  }
  "assigned-alone": { nodes: ReadonlyArray<string> }
  "late-offset": Skipped & { assigned: number }
  "record-in-transit": Skipped & { arrived: number | null }
  "kept-commit": Moment
  "overtaken-message": Sent & { at: number; newer: Body }
  "polled-offset": Moment
  "cached-read": Sent & { at: number; answered: number }
  "missed-write": Moment & { origin: string; value: unknown; arrived: number | null }
  "failed-write": Sent & { code: number; at: number; executor: string | null }
  "damaged-file": Moment & { file: string; lost: "synced" | "unsynced" }
  "intact-disk": Moment
  "dropped-value": Moment
  "left-out": Sent & { at: number; value: unknown }
  "not-passed-on": { node: string; value: unknown; receivers: ReadonlyArray<string> }
  "outdated-copy": Sent & { at: number; written: number }
  "counted-twice": Addition & { store: string; key: string; answered: number | null; again: number }
  surplus: Addition & { total: number }
  "resent-messages": Messages
  "lost-messages": Messages
  "taken-back": Addition & Sent
  "refused-addition": Addition & Sent
  "crashed-with-addition": Addition & { crashed: number }
  "forgotten-additions": Additions
  "uncounted-additions": Additions & { node: string; before: number; after: number }
  "missing-additions": Additions
  "dropped-additions": Additions & Sent & { total: number; at: number }
  "write-did-not-arrive": { key: unknown; value: unknown; node: string }
  "writes-arrived": { key: unknown; arrivals?: ReadonlyArray<Arrival>; tie?: string }
}
