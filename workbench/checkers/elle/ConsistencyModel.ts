/**
 * Consistency models of transactions, the anomalies that each model forbids, and the models that an anomaly rules out.
 *
 * The models, anomalies and relations are those of Elle (`consistency_model.clj`), under Adya's names where these exist
 * (`PL-2` for read committed). The tables name the source of each row by its first author. Where a comment expresses
 * doubt, it is Elle's. Anomalies that neither Elle nor this port searches for are left out, such as Adya's phenomena of
 * cursors and predicates.
 *
 * - Jepsen, "Consistency Models", a map of most of them: https://jepsen.io/consistency
 * - Kingsbury, Alvaro, "Elle: Inferring Isolation Anomalies from Experimental Observations", 2020:
 *   https://arxiv.org/abs/2003.10554, source code: https://github.com/jepsen-io/elle
 * - Adya, "Weak Consistency: A Generalized Theory and Optimistic Implementations for Distributed Transactions", 1999:
 *   https://pmg.csail.mit.edu/pubs/adya99__weak_consis-abstract.html
 * - Adya, Liskov, O'Neil, "Generalized Isolation Level Definitions", 2000, a summary of the former:
 *   https://doi.org/10.1109/ICDE.2000.839388
 * - Berenson et al., "A Critique of ANSI SQL Isolation Levels", 1995: https://arxiv.org/abs/cs/0701157
 * - Bailis et al., "Highly Available Transactions: Virtues and Limitations", 2013: https://arxiv.org/abs/1302.0309
 * - Cerone, Bernardi, Gotsman, "A Framework for Transactional Consistency Models with Atomic Visibility", 2015:
 *   https://doi.org/10.4230/LIPIcs.CONCUR.2015.58
 * - Cerone, Gotsman, "Analysing Snapshot Isolation", 2016 (here: Cerone 2016):
 *   http://software.imdea.org/~gotsman/papers/si-podc16.pdf
 * - Daudjee, Salem, "Lazy Database Replication with Ordering Guarantees", 2004:
 *   https://cs.uwaterloo.ca/~kmsalem/pubs/DaudjeeICDE04.pdf
 * - Daudjee, Salem, "Lazy Database Replication with Snapshot Isolation", 2006 (here: Daudjee 2006):
 *   http://www.vldb.org/conf/2006/p715-daudjee.pdf
 * - Elnikety, Pedone, Zwaenepoel, "Generalized Snapshot Isolation and a Prefix-Consistent Implementation", 2004:
 *   https://www.inf.usi.ch/faculty/pedone/Paper/2004/IC_TECH_REPORT_200421.pdf
 * - Liu et al., "ROLA: A New Distributed Transaction Protocol and Its Formal Analysis", 2018:
 *   https://doi.org/10.1007/978-3-319-89363-1_5
 * - Zuikevičiūtė, Pedone, "Correctness Criteria for Database Replication: Theoretical and Practical Aspects", 2008
 * - Bernstein, Hadzilacos, Goodman, "Concurrency Control and Recovery in Database Systems", 1987:
 *   https://www.microsoft.com/en-us/research/people/philbe/
 */
import { Predicate, Record, Schema } from "effect"
import { append } from "../../data/MultiMap.ts"

/** The name of a model: a canonical name or an alias. */
export type ConsistencyModelName = CanonicalModelName | keyof typeof aliases

export const ConsistencyModelName = Schema.declare<ConsistencyModelName>(
  (u): u is ConsistencyModelName => Predicate.isString(u) && isConsistencyModel(u),
  { expected: "the name of a consistency model" }
)

/** The name of a model in the table below. */
export type CanonicalModelName = keyof typeof models

export const isConsistencyModel = (name: string): name is ConsistencyModelName =>
  Object.hasOwn(models, name) || isAlias(name)

const isAlias = (name: string): name is keyof typeof aliases => Object.hasOwn(aliases, name)

/** The given models and all models that imply one of them, by canonical names. */
export const strongerModels = (names: Iterable<CanonicalModelName>): ReadonlySet<CanonicalModelName> =>
  closure(names, (model) => strongerThan.get(model))

/** The given models and all models that they imply, by canonical names. */
export const weakerModels = (names: Iterable<ConsistencyModelName>): ReadonlySet<CanonicalModelName> =>
  closure(Array.from(names, canonicalName), (model) => relations[model].implies)

const canonicalName = (model: ConsistencyModelName): CanonicalModelName => (isAlias(model) ? aliases[model] : model)

/** The best known name of a model. */
export const friendlyName = (model: CanonicalModelName): ConsistencyModelName => friendlyNames.get(model) ?? model

/**
 * The anomalies that a history must not show in order to satisfy all the given models.
 *
 * Names can come from a file. An unknown name is a `RangeError`, since a model that forbids nothing hides every bug.
 */
export const forbiddenAnomalies = (models: ReadonlyArray<ConsistencyModelName>): ReadonlySet<AnomalyName> => {
  const name = models.find((model) => !isConsistencyModel(model))
  if (name !== undefined) {
    throw new RangeError(`${name} is no consistency model; there are ${[...consistencyModels].toSorted().join(", ")}`)
  }
  const forbidden = [...weakerModels(models)].flatMap((model) => relations[model].forbids)
  return closure(forbidden, (anomaly) => specialCasesOf.get(anomaly))
}

/**
 * Whether the checkers search for an anomaly that this model forbids and weaker models allow. If not, they would accept
 * histories that the model does not. `parallel-snapshot-isolation` is checkable because it is exactly the combination
 * of two weaker models (Cerone).
 */
export const isCheckable = (model: ConsistencyModelName): boolean => {
  const [name, ...weaker] = weakerModels([model])
  const inherited = forbiddenAnomalies(weaker)
  return name === "parallel-snapshot-isolation" || relations[name!].forbids.some((anomaly) => !inherited.has(anomaly))
}

/**
 * The visibility anomalies that count in the verdict: those that the given or weaker models forbid. Models that
 * forbid cycles with anti-dependencies are excluded: Elle judges them, and the verdict must be the same as Elle's.
 */
export const visibilityPromised = (models: ReadonlyArray<ConsistencyModelName>): ReadonlySet<AnomalyName> =>
  forbiddenAnomalies(models.filter((model) => !forbiddenAnomalies([model]).has("G-single-item")))

/** The models that a history with the given anomalies cannot satisfy, by canonical names. */
export const impossibleModels = (anomalies: Iterable<AnomalyName>): ReadonlySet<CanonicalModelName> =>
  strongerModels(Array.from(generalizations(anomalies)).flatMap((anomaly) => modelsForbidding.get(anomaly) ?? []))

/** The weakest models that the anomalies rule out, and the stronger models that imply them, by friendly names. */
export const boundary = (
  anomalies: Iterable<AnomalyName>
): Record<"not" | "alsoNot", ReadonlyArray<ConsistencyModelName>> => {
  const impossible = impossibleModels(anomalies)
  const isWeakest = (model: CanonicalModelName) =>
    [...weakerModels([model])].every((weaker) => weaker === model || !impossible.has(weaker))
  const { alsoNot = [], not = [] } = Object.groupBy(impossible, (model) => (isWeakest(model) ? "not" : "alsoNot"))
  return { not: not.map(friendlyName).toSorted(), alsoNot: alsoNot.map(friendlyName).toSorted() }
}

/** A cycle of the dependency graph, by the order that it needs besides data dependencies. */
type CycleName = `${keyof typeof cycles}${"" | "-process" | "-realtime"}`

/** The names of anomalies. `…-cycle-exists` means any cycle that the model does not allow, see `Cycles.ts`. */
export type AnomalyName = CycleName | keyof typeof otherAnomalies | `${CanonicalModelName}-cycle-exists`

/** The given anomalies and all more general anomalies. */
export const generalizations = (anomalies: Iterable<AnomalyName>): ReadonlySet<AnomalyName> =>
  closure(anomalies, (anomaly) => generalCases.get(anomaly))

/**
 * Cycles of data dependencies, from the worst to the most subtle, each with its generalizations. Rows
 * without a source follow from the definitions: a dependency through a single item is a special case of a dependency
 * through a predicate.
 */
const cycles = {
  G0: ["G1c"], // Adya
  G1c: ["G1"], // Adya, who defines G1 as G1a, G1b or G1c
  G1: [],
  "G-single-item": ["G-single", "G-nonadjacent-item"],
  "G-single": ["G-nonadjacent"],
  "G-nonadjacent-item": ["G-nonadjacent", "G2-item"],
  "G-nonadjacent": ["G2"], // Adya
  "G2-item": ["G2"], // Adya
  G2: []
} as const

/** All other anomalies, each with its generalizations. */
const otherAnomalies = {
  // Visible in single reads and writes, without a cycle.
  internal: [], // Cerone
  G1a: ["G1"], // Adya
  G1b: ["G1"], // Adya
  "lost-update": ["G2-item"], // Bailis; of one item, hence G2-item
  "cyclic-versions": [],

  // Not in Elle: visibility, see `Visibility.ts`. The session anomalies have the names of Bailis et al., "Highly
  // Available Transactions: Virtues and Limitations", 2013.
  "observed-transaction-vanishes": [], // Bailis
  "fractured-read": [], // Bailis, of RAMP
  "causal-cerone-violation": [],
  "missing-your-writes": ["PRAM-violation"], // Bailis
  "non-monotonic-reads": ["PRAM-violation"], // Bailis
  "non-monotonic-writes": ["PRAM-violation"], // Bailis
  "missing-read-write-dependency": ["causal-violation"], // Bailis
  "PRAM-violation": ["causal-violation"],
  "causal-violation": [],

  // Only for lists. A transaction that reads what it is about to write is a cycle by itself.
  "incompatible-order": ["G1a"],
  "future-read": ["G1c"],
  "dirty-update": ["G1a"],
  "duplicate-elements": [],

  // No transaction depends on any other, so the test shows nothing.
  "empty-transaction-graph": []
} as const

/** Every model, with the weaker models that it implies, and the anomalies that it forbids in addition to theirs. */
const models = {
  // Isolation, from weak to strong.
  "PL-1": {
    implies: [],
    forbids: [
      "G0", // Adya
      // Adya's histories cannot show these two anomalies, since their order of versions is given and total. Whether
      // other models should forbid them as well is open.
      "duplicate-elements",
      "cyclic-versions",
      "PL-1-cycle-exists"
    ]
  },
  "PL-2": { implies: ["PL-1"], forbids: ["G1", "PL-2-cycle-exists"] }, // Adya, and SQL's levels
  "PL-CS": { implies: ["PL-2"], forbids: ["lost-update"] }, // Adya, Bailis
  "PL-2L": { implies: ["PL-2"], forbids: [] }, // Adya
  "PL-MSR": { implies: ["PL-2"], forbids: [] }, // Adya
  "PL-2+": { implies: ["PL-CS", "PL-2L"], forbids: ["G-single"] }, // Adya
  "PL-FCV": { implies: ["PL-2+"], forbids: [] }, // Adya
  "PL-3U": { implies: ["PL-FCV"], forbids: [] }, // Adya
  "monotonic-atomic-view": { implies: ["PL-2"], forbids: ["observed-transaction-vanishes"] }, // Bailis
  "PL-2.99": {
    implies: ["PL-CS", "monotonic-atomic-view"], // Adya, Bailis
    forbids: ["G2-item", "PL-2.99-cycle-exists"] // Adya
  },
  // Cerone, in part: EXT makes all effects of a transaction visible at once, and INT keeps its view monotonic.
  "read-atomic": { implies: ["monotonic-atomic-view"], forbids: ["internal", "fractured-read"] },
  // The causal consistency of Cerone et al. is a model of its own. Elle leaves open how it relates to `causal` below.
  "causal-cerone": { implies: ["read-atomic"], forbids: ["causal-cerone-violation"] },
  "update-atomic": { implies: ["read-atomic"], forbids: ["lost-update"] }, // Cerone
  prefix: { implies: ["causal-cerone"], forbids: [] }, // Cerone
  "parallel-snapshot-isolation": {
    implies: [
      "causal-cerone", // Cerone
      "update-atomic" // Liu, in whose words ROLA guarantees it
    ],
    forbids: []
  },
  "PL-SI": {
    implies: [
      "PL-FCV", // Adya
      "monotonic-atomic-view", // Bailis
      "PL-MSR", // Adya
      "parallel-snapshot-isolation", // Cerone
      "prefix" // Cerone
    ],
    forbids: [
      // Cerone 2016: every cycle has two anti-dependencies in a row, given the order of sessions. According to Gotsman,
      // in a conversation with Elle's author, this also holds without sessions. That agrees with Daudjee 2006, where
      // weak snapshot isolation is the strong session kind with a session for each transaction, and with Elnikety's
      // generalized snapshot isolation.
      "G-nonadjacent",
      "PL-SI-cycle-exists"
    ]
  },
  "view-serializable": { implies: [], forbids: [] },
  "PL-3": {
    implies: [
      "view-serializable", // Bernstein
      "PL-2.99", // Adya, and SQL's levels
      "PL-3U", // Adya
      "PL-SI" // Bailis, Cerone
    ],
    forbids: ["G2", "PL-3-cycle-exists"] // Adya
  },
  "1SR": { implies: [], forbids: [] },
  "session-serializable": { implies: ["1SR"], forbids: [] }, // Zuikevičiūtė
  "PL-SS": {
    implies: [
      "PL-3", // Adya, Bailis
      "linearizable", // Bailis
      "strong-snapshot-isolation", // no source known
      "strong-session-serializable", // Daudjee, perhaps
      "session-serializable" // Zuikevičiūtė, of strong serializability
    ],
    forbids: ["G2-realtime", "PL-SS-cycle-exists"] // Adya
  },

  // Isolation with the order of sessions (`strong-session`) or real time (`strong`). For PL-1 and PL-2 these are Elle's
  // own, by analogy. They are not in the literature, but they make many searches for cycles unnecessary.
  "strong-session-PL-1": { implies: ["PL-1"], forbids: ["G0-process", "strong-session-PL-1-cycle-exists"] },
  "strong-session-PL-2": {
    implies: ["PL-2", "strong-session-PL-1"],
    forbids: ["G1c-process", "strong-session-PL-2-cycle-exists"]
  },
  "strong-PL-1": { implies: ["strong-session-PL-1"], forbids: ["G0-realtime", "strong-PL-1-cycle-exists"] },
  "strong-PL-2": {
    implies: ["strong-session-PL-2", "strong-PL-1"],
    forbids: ["G1c-realtime", "strong-PL-2-cycle-exists"]
  },
  // The anomalies of these two models have no source. They extend snapshot isolation to the client's earlier writes, or
  // to all writes that had ended: no cycle without two anti-dependencies in a row.
  "strong-session-snapshot-isolation": {
    implies: ["PL-SI", "strong-session-PL-2"], // Daudjee 2006, Cerone 2016
    forbids: ["G1-process", "G-nonadjacent-process", "strong-session-snapshot-isolation-cycle-exists"]
  },
  "strong-snapshot-isolation": {
    implies: ["strong-session-snapshot-isolation", "strong-PL-2"], // Daudjee 2006
    forbids: ["G1-realtime", "G-nonadjacent-realtime", "strong-snapshot-isolation-cycle-exists"]
  },
  "strong-session-serializable": {
    implies: ["PL-3", "strong-session-snapshot-isolation"], // Daudjee
    forbids: [
      "G2-process", // Daudjee
      "strong-session-serializable-cycle-exists" // Alvaro, not published
    ]
  },

  // Models of single objects, or nearly, all by Bailis. Elle has no anomalies for these models, and no anomaly
  // distinguishes the first two.
  linearizable: { implies: ["sequential"], forbids: [] },
  sequential: { implies: ["causal"], forbids: [] },
  causal: { implies: ["writes-follow-reads", "PRAM"], forbids: ["causal-violation"] },
  "writes-follow-reads": { implies: [], forbids: ["missing-read-write-dependency"] },
  PRAM: { implies: ["monotonic-reads", "monotonic-writes", "read-your-writes"], forbids: ["PRAM-violation"] },
  "monotonic-reads": { implies: [], forbids: ["non-monotonic-reads"] },
  "monotonic-writes": { implies: [], forbids: ["non-monotonic-writes"] },
  "read-your-writes": { implies: [], forbids: ["missing-your-writes"] }
} as const

const aliases = {
  "consistent-view": "PL-2+", // Adya
  "conflict-serializable": "PL-3", // Adya
  "cursor-stability": "PL-CS", // Adya
  "forward-consistent-view": "PL-FCV", // Adya
  "monotonic-snapshot-read": "PL-MSR", // Adya
  "monotonic-view": "PL-2L", // Adya
  // SQL's two weakest levels are PL-2 and PL-1 in Elle. Its author is not certain about this.
  "read-committed": "PL-2",
  "read-uncommitted": "PL-1",
  "repeatable-read": "PL-2.99", // Adya
  // Conflict serializability, as in Bernstein et al.
  serializable: "PL-3",
  "snapshot-isolation": "PL-SI", // Adya
  "strict-serializable": "PL-SS", // Adya
  // The literature has several notions of strong serializability. In Elle they are all strict serializability.
  "strong-serializable": "PL-SS",
  "update-serializable": "PL-3U", // Adya
  "strong-session-read-uncommitted": "strong-session-PL-1",
  "strong-session-read-committed": "strong-session-PL-2",
  "strong-read-uncommitted": "strong-PL-1",
  "strong-read-committed": "strong-PL-2"
} as const satisfies { readonly [alias: string]: CanonicalModelName }

export const consistencyModels: ReadonlySet<ConsistencyModelName> = new Set([
  ...Record.keys(aliases),
  ...Record.keys(models)
])

/** All names that can be reached from `starts`, including `starts`. */
const closure = <Name>(starts: Iterable<Name>, next: (name: Name) => ReadonlyArray<Name> | undefined): Set<Name> => {
  const reached = new Set(starts)
  // Iterating over a set also visits the elements added meanwhile.
  for (const name of reached) {
    next(name)?.forEach((successor) => reached.add(successor))
  }
  return reached
}

/** The inverse of a relation: for each name, all names that lead to it. */
const converse = <From, To>(relation: Iterable<readonly [From, ReadonlyArray<To>]>): Map<To, Array<From>> => {
  const sources = new Map<To, Array<From>>()
  for (const [source, targets] of relation) {
    targets.forEach((target) => append(sources, target, source))
  }
  return sources
}

// This type checks that all names in the table are known.
const relations: Record<
  CanonicalModelName,
  { readonly implies: ReadonlyArray<CanonicalModelName>; readonly forbids: ReadonlyArray<AnomalyName> }
> = models

/**
 * Every anomaly, with its generalizations. A cycle that may use an additional order does not have to
 * use it, and a cycle in the order of clients is also a real-time cycle, since a client runs one transaction at a time.
 */
const generalCases: ReadonlyMap<AnomalyName, ReadonlyArray<AnomalyName>> = new Map([
  ...Record.toEntries(cycles).flatMap(([cycle, general]): ReadonlyArray<[AnomalyName, ReadonlyArray<AnomalyName>]> => [
    [cycle, [...general, `${cycle}-process`]],
    [`${cycle}-process`, [...general.map((name) => `${name}-process` as const), `${cycle}-realtime`]],
    [`${cycle}-realtime`, general.map((name) => `${name}-realtime` as const)]
  ]),
  ...Record.toEntries(otherAnomalies)
])

const specialCasesOf = converse(generalCases)

const strongerThan = converse(Record.toEntries(relations).map(([model, { implies }]) => [model, implies]))

const modelsForbidding = converse(Record.toEntries(relations).map(([model, { forbids }]) => [model, forbids]))

// If a model has several aliases, the last alias is used, as in Elle.
const friendlyNames: ReadonlyMap<CanonicalModelName, ConsistencyModelName> = new Map(
  Record.toEntries(aliases).map(([alias, model]) => [model, alias])
)
