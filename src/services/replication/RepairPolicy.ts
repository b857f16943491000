/** When a replica repairs losses: the timeouts and schedules of anti-entropy, and the size of its messages. */
import { Duration, Record, type Schedule } from "effect"
import { backOff } from "../Policy.ts"
import { defaultLimits } from "../shared/NodeLimits.ts"

/** The delays with which a replica finds lost items. Shorter delays repair losses sooner, and cost more messages. */
export interface RepairPolicy extends Partial<typeof intervals> {
  /**
   * When an idle node compares its counts with peers. Any new item restarts the schedule. The delays are jittered.
   * If the schedule ends, the schedule of {@link standard} follows.
   */
  readonly quiet: Schedule.Schedule<unknown>

  /**
   * The longest delay between requests for missing items, and between the comparisons that follow a repair. Also how
   * long a node that has just started waits for a reply before it asks another peer.
   */
  readonly unrest: Duration.Duration

  /**
   * How long a node waits for an item that a peer has reported before it requests it. Longer than a message takes, or
   * nodes request items that are in flight.
   */
  readonly gapAfter: Duration.Duration

  /**
   * How long a node waits until a peer has reported its items before it requests a report, and how long it then waits
   * before it suspects the hub of a star. Longer than a round trip, or live nodes are suspected. Without a report, the
   * delay doubles each time, up to `confirmAtMost`.
   */
  readonly confirmAfter: Duration.Duration

  /** The longest delay before a node asks its peers again to confirm its items. See also {@link promptly}. */
  readonly confirmAtMost: Duration.Duration

  /**
   * The maximum number of items in a message, and of elements in a part of a snapshot. A node that lacks more receives
   * the rest in further messages.
   */
  readonly maxItems: number
}

/** The optional fields of a `RepairPolicy`, with their default values. */
const intervals = {
  /** How often a node that gets new items looks for peers that lack them. Load does not postpone this check. */
  period: Duration.seconds(3),
  /** The minimum time between two restarts of the schedule `quiet` by new items. */
  restartQuietEvery: Duration.millis(500),
  /**
   * After this long without a message to the first node, which collects all counts, a node that keeps items sends that
   * node a report. The report waits for the next new item, or for the schedule `quiet`.
   */
  reportAfter: Duration.seconds(6),
  /** How often a peer is told how many items all nodes have (the stable counts). They make a message longer. */
  sendStableEvery: Duration.seconds(2),
  /**
   * How often items that all nodes have are dropped. A peer's earlier request for those items may still be in flight.
   * If it takes longer than this interval, the items may be gone, and the answer then refers the peer to a snapshot.
   */
  truncateEvery: Duration.millis(500),
  /** If a peer that is sending missing items brings none for this long, another peer's offer may be accepted. */
  stalledAfter: Duration.seconds(2),
  /** How long a node waits for a part of a snapshot, if no other peer offers a snapshot meanwhile. */
  partTimeout: Duration.minutes(5),
  /**
   * The minimum time between attempts to write a failed checkpoint again. Each attempt encodes the whole state. Until
   * an attempt succeeds, `durable` fails, even if the disk works again.
   */
  retryCheckpointEvery: Duration.millis(100)
}

/** The optional fields of a policy in milliseconds, which is the unit of time within a step. */
export const millisOf = (repair: RepairPolicy): Record<keyof typeof intervals, number> =>
  Record.map(intervals, (standard, name) => Duration.toMillis(repair[name] ?? standard))

/**
 * Fits the networks of the challenges, where a message takes up to 100 ms. An idle node sends a message after 2 s, and
 * then every 4 s.
 *
 * For other networks, with a one-way latency of d (a high percentile, not the mean):
 *
 * - `gapAfter`: 3 d. A node often learns of an item from a third node before the item arrives.
 * - `confirmAfter`: 10 d, several round trips. If it is shorter, a slow hub is suspected, and all unconfirmed items are
 *   sent again to another hub. If it is longer, leaves take longer to leave a dead hub: twice this time.
 * - `quiet`: bounds the time for which a node can lack an item that no message has reported to it, such as the last
 *   item of a burst. Its last delay is the cost of an idle cluster: one message per node, two if the counts differ,
 *   and more while the first node or a peer that lacks items is silent.
 * - `unrest`: 10 d. It costs nothing unless messages are lost.
 * - `maxItems`: times the size of an item, this is the size of a message, which delays others on the same link.
 */
export const standard: RepairPolicy = {
  quiet: backOff("2 seconds", "4 seconds"),
  unrest: Duration.seconds(1),
  gapAfter: Duration.millis(300),
  confirmAfter: Duration.seconds(1),
  confirmAtMost: Duration.seconds(2),
  maxItems: defaultLimits.gossipItems
}

/**
 * For a node whose requests wait until a second node has their items (`Durability` `replicated`): that wait is short,
 * so the node repeats its requests for confirmation without backing off. `Replication` applies this function by itself
 * at that level.
 */
export const promptly = (repair: RepairPolicy): RepairPolicy => ({ ...repair, confirmAtMost: repair.confirmAfter })
