import type { Proved } from "../../../checkers/findings/Cause.ts"

const sent = { src: "n0", dest: "n1", body: { type: "news", msg_id: 1 } }
const place = { store: "seq-kv", key: '"sum"' }
const older = { node: "n0", value: "1", sent: 1e9, at: 4e9 }
const newer = { node: "n1", value: "2", sent: 2e9, at: 3e9 }
const route = { src: "n0", dest: "n2", value: 7, hops: 2, took: 3e9 }

/** A cause of each kind, and a second one if the sentence depends on its facts. */
export const causes: ReadonlyArray<Proved> = [
  { kind: "late-reply", ...sent, took: 6e9, waited: 5e9 },
  { kind: "late-refusal", node: "n0", f: "add", value: 1, others: 2 },
  { kind: "failed-handler", ...sent, error: "total is not defined" },
  { kind: "silent-node", ...sent, since: 1e6, open: 7, faults: "none", next: { ...sent, body: { type: "pass" } } },
  { kind: "stopped-timer", ...sent, error: { type: "error", code: 20 }, at: 1e9, rest: 9e9 },
  {
    kind: "repeated-message",
    ...sent,
    share: 50,
    of: 10_000,
    senders: ["n0"],
    isOneLink: true,
    asked: { type: "ask" },
    returned: { ...sent, src: "n1", dest: "n0" }
  },
  { kind: "repeated-in-vain", ...sent, count: 900, fault: "n0 was cut off from n1" },
  { kind: "distinct-messages", ...sent },
  { kind: "common-messages", ...sent, share: 50, replies: 50, repeated: 49 },
  { kind: "common-messages", ...sent, share: 100, replies: 0, repeated: 0 },
  { kind: "slow-route", ...route, transit: 1e9 },
  { kind: "slow-route", ...route, transit: 3e9 },
  { kind: "backlog", ...place, last: newer, stored: 2, acknowledged: 9 },
  { kind: "stale-read", ...place, node: "n0", value: "1", newer },
  { kind: "overtaken-write", ...place, older, newer: { ...newer, node: "n0" } },
  { kind: "blind-write", ...place, older: newer, newer: older, read: "0" }
]
