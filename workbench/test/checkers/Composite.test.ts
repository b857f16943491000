import { assert, describe, it } from "@effect/vitest"
import { composite } from "../../checkers/Composite.ts"
import * as Composite from "../../checkers/Composite.ts"
import { type Checker, defaultOptions, type Validity, worst } from "../../checkers/Verdict.ts"
import * as Verdict from "../../checkers/Verdict.ts"
import { check } from "../../workloads/Workloads.ts"
import { type TinyEntry, tinyHistory } from "../support/record/tinyHistory.ts"

const saying =
  (validity: Validity): Checker =>
  () =>
    Verdict.make({ validity })

describe("Checkers", () => {
  it("combines the parts of a verdict under Maelstrom's names", () => {
    const history = tinyHistory([0, "invoke", "generate"], [0, "ok", "generate", 1])
    const { results, validity } = check("unique-ids", history)
    assert.isTrue(validity)
    assert.sameMembers(Object.keys(results), ["perf", "exceptions", "stats", "availability", "workload", "validity"])
  })

  it("is invalid if any part is, and gives the anomalies of that part", () => {
    const history = tinyHistory([0, "invoke", "generate"], [0, "ok", "generate", 1], [0, "invoke", "generate"])
    const verdict = check("unique-ids", history, { availability: "total" })
    assert.deepStrictEqual([verdict.validity, verdict.results.validity], [false, false])
    assert.deepStrictEqual(
      verdict.anomalies.map(({ name }) => name),
      ["unavailable"]
    )
  })

  it.each([
    ["unknown", [0, "ok", "read"], "unknown"],
    ["unknown", [0, "fail", "read"], false],
    [true, [0, "fail", "read"], false],
    [true, [0, "ok", "read"], true]
  ] as const)("is as valid as the worst part: a workload that is %s", (workload, entry, overall) => {
    const { results, validity } = composite({ check: saying(workload) })(tinyHistory(entry), defaultOptions)
    assert.deepStrictEqual([validity, results.validity], [overall, overall])
  })

  it("ranks false above unknown, and unknown above true, when it merges validity", () => {
    assert.strictEqual(worst([]), true)
    assert.strictEqual(worst([true, "unknown", true]), "unknown")
    assert.strictEqual(worst(["unknown", false, true]), false)
  })
})

const refusalOf = (name: string, error: string): TinyEntry => [0, "fail", name, null, { error: [error, "no"] }]

const checkStats = (...entries: ReadonlyArray<TinyEntry>) => Composite.checkStats(tinyHistory(...entries))

const refusedBy = (error: string): TinyEntry => [0, "fail", "cas", null, { error: [error, ""] }]

describe("Stats", () => {
  it("counts the completions of clients, in total and by function", () => {
    const { results } = checkStats(
      ["nemesis", "info", "start"],
      [0, "invoke", "read"],
      [0, "ok", "read"],
      [1, "invoke", "add"],
      [1, "fail", "add"],
      [2, "invoke", "add"],
      [2, "ok", "add"],
      [3, "invoke", "add"],
      [3, "info", "add"],
      [4, "invoke", "add"]
    )
    assert.deepStrictEqual(results, {
      validity: true,
      count: 4,
      okCount: 2,
      failCount: 1,
      infoCount: 1,
      byF: {
        add: { validity: true, count: 3, okCount: 1, failCount: 1, infoCount: 1 },
        read: { validity: true, count: 1, okCount: 1, failCount: 0, infoCount: 0 }
      }
    })
  })

  it("does not accept a function that never succeeds", () => {
    const verdict = checkStats([0, "ok", "read"], [0, "fail", "cas", null, { error: ["not-supported", "no cas"] }])
    assert.deepStrictEqual([verdict.validity, verdict.results.validity], [false, false])
    assert.deepStrictEqual(
      verdict.anomalies.map(({ message, operations }) => [message, operations.length]),
      [["No cas operation succeeded.", 1]]
    )
  })

  it("names the problem that all replies to a function share", () => {
    const malformed = { exception: true, error: ["malformed-rpc-response", "echo_ok of n0: note is unknown"] }
    const entry: TinyEntry = [0, "info", "echo", null, malformed]
    const messages = [checkStats(entry, entry), checkStats(entry, [0, "fail", "echo"])].map(
      ({ anomalies }) => anomalies[0]?.message
    )
    assert.deepStrictEqual(messages, [
      "No echo operation succeeded: echo_ok of n0: note is unknown.",
      "No echo operation succeeded."
    ])
  })

  it("returns unknown for a function that was only tried during a fault", () => {
    const crash: ReadonlyArray<TinyEntry> = [
      ["nemesis", "info", "start-crash"],
      ["nemesis", "info", "start-crash", ["crashed", ["n0"]]]
    ]
    const failed: ReadonlyArray<TinyEntry> = [
      [0, "invoke", "cas"],
      [0, "info", "cas", null, { error: "net-timeout" }]
    ]
    const { anomalies, validity } = checkStats([0, "ok", "read"], ...crash, ...failed)
    assert.strictEqual(validity, "unknown")
    assert.deepStrictEqual(
      anomalies.map(({ message }) => message),
      [
        "No cas operation succeeded, but a fault was in force during each, so cas was not tested. A longer test or fewer " +
          "faults would help."
      ]
    )
    assert.isFalse(checkStats(...failed, [0, "ok", "read"], ...crash, ...failed).validity)
  })

  it("names the error, and advises no longer test, if a handler failed in each operation during a fault", () => {
    const { anomalies, validity } = checkStats(
      ["nemesis", "info", "start-partition", "majority"],
      ["nemesis", "info", "start-partition", ["isolated", { n0: ["n1"], n1: ["n0"] }]],
      [0, "invoke", "add"],
      [0, "info", "add", null, { error: ["crash", "ReferenceError: sen is not defined"] }]
    )
    assert.strictEqual(validity, "unknown")
    assert.strictEqual(
      anomalies[0]!.message,
      "No add operation succeeded: each got error 13, for instance with ReferenceError: sen is not defined. " +
        "A fault was in force during each, so only a test without faults can prove this a bug."
    )
  })

  it.each([
    { workload: "g-counter", error: "key-does-not-exist", expected: false },
    { workload: "g-counter", error: "not-supported", expected: false },
    { workload: "g-counter", error: "temporarily-unavailable", expected: "unknown" },
    { workload: "lin-kv", error: "not-supported", expected: false },
    { workload: "lin-kv", error: "key-does-not-exist", expected: "unknown" }
  ] as const)(
    "is $expected if all reads of $workload end with $error during a partition",
    ({ error, expected, workload }) => {
      const value = workload === "lin-kv" ? [0, null] : null
      const history = tinyHistory(
        ["nemesis", "info", "start-partition", "majority"],
        ["nemesis", "info", "start-partition", ["isolated", { n0: ["n1"], n1: ["n0"] }]],
        [0, "invoke", "read", value],
        [0, "fail", "read", value, { error: [error, "no"] }]
      )
      assert.strictEqual(check(workload, history).results.stats.validity, expected)
    }
  )

  it("returns unknown after a few legitimate refusals", () => {
    const values = refusedBy("precondition-failed")
    const { anomalies, validity } = checkStats([0, "ok", "read"], values, refusedBy("key-does-not-exist"))
    assert.strictEqual(validity, "unknown")
    assert.deepStrictEqual(
      anomalies.map(({ message }) => message),
      ["No cas operation succeeded, but 2 are too few to say anything. A longer test would help."]
    )
    assert.strictEqual(checkStats(refusedBy("temporarily-unavailable")).validity, "unknown")
    assert.isFalse(checkStats([0, "ok", "read"], [0, "ok", "read"], refusedBy("temporarily-unavailable")).validity)
    assert.isFalse(checkStats(...Array.from({ length: 30 }, () => values)).validity)
  })

  describe.each(["read", "cas"])("if many operations %s find no key", (f) => {
    const missing = Array.from({ length: 40 }, () => refusalOf(f, "key-does-not-exist"))
    const lost: TinyEntry = [0, "info", "write"]
    const partition: ReadonlyArray<TinyEntry> = [
      ["nemesis", "info", "start-partition", "majority"],
      ["nemesis", "info", "start-partition", ["isolated", { n0: ["n1"], n1: ["n0"] }]]
    ]

    it("returns unknown and reports only the writes, if a fault excuses each of them", () => {
      const { anomalies, validity } = checkStats(...missing, ...partition, lost)
      assert.strictEqual(validity, "unknown")
      assert.lengthOf(anomalies, 1)
      assert.include(anomalies[0]!.message, "No write operation succeeded")
    })

    it.each<readonly [string, ReadonlyArray<TinyEntry>]>([
      ["a write has succeeded", [...partition, lost, [0, "ok", "write"]]],
      ["a write has failed without a fault", [lost, ...partition, lost]],
      ["a write has found no key either", [refusalOf("write", "key-does-not-exist")]],
      ["no write was tried", partition],
      ["another one is not supported", [...partition, lost, refusalOf(f, "not-supported")]],
      ["another one is refused without a fault", [refusalOf(f, "temporarily-unavailable"), ...partition, lost]],
      ["as many get no reply without a fault", [...missing.map((): TinyEntry => [0, "info", f]), ...partition, lost]]
    ])("is invalid if %s", (_, entries) => {
      assert.isFalse(checkStats(...missing, ...entries).validity)
    })
  })

  it("accepts operations that can never succeed, such as a crash", () => {
    const history = tinyHistory([0, "ok", "poll"], [1, "info", "crash"], [2, "info", "debug"])
    assert.isTrue(Composite.checkStats(history, ["crash", "debug"]).validity)
    assert.isFalse(Composite.checkStats(history, ["crash"]).validity)
    assert.isTrue(Composite.checkStats(tinyHistory([0, "info", "crash"]), ["crash"]).validity)
  })

  it("accepts a history without operations, and warns that it proves nothing", () => {
    const { validity, warnings } = checkStats(["nemesis", "info", "start"], [0, "invoke", "read"])
    assert.isTrue(validity)
    assert.deepStrictEqual(
      warnings.map(({ message }) => message),
      ["No operation ended, so that nothing was tested."]
    )
    assert.deepStrictEqual(checkStats([0, "ok", "read"]).warnings, [])
  })
})

const history = (succeeding: number, total: number) =>
  tinyHistory(
    ["nemesis", "info", "start"],
    ...Array.from({ length: total }, (_, place) => [
      [place, "invoke", "read"] as const,
      [place, place < succeeding ? "ok" : "fail", "read"] as const
    ]).flat()
  )

describe("Availability", () => {
  it("is the fraction of client operations that succeeded, in single precision", () => {
    const { results } = Composite.checkAvailability(history(75, 79), { availability: null })
    assert.deepStrictEqual(results, { validity: true, okFraction: 0.9493671 })
  })

  it("counts an unfinished operation as unsuccessful", () => {
    const unfinished = tinyHistory([0, "invoke", "read"], [0, "ok", "read"], [1, "invoke", "read"])
    assert.strictEqual(Composite.checkAvailability(unfinished, { availability: null }).results.okFraction, 0.5)
  })

  it("is 1 if there were no requests", () => {
    assert.deepStrictEqual(Composite.checkAvailability([], { availability: "total" }).results, {
      validity: true,
      okFraction: 1
    })
  })

  it("violates total availability after a single failure, and shows that failure", () => {
    const verdict = Composite.checkAvailability(history(3, 5), { availability: "total" })
    assert.isFalse(verdict.validity)
    assert.deepStrictEqual(
      verdict.anomalies.map(({ message, operations }) => [message, operations.map(({ index }) => index)]),
      [["2 of 5 operations did not succeed, where all should.", [7, 8]]]
    )
    assert.isTrue(Composite.checkAvailability(history(5, 5), { availability: "total" }).validity)
  })

  it("does not suggest --availability if only another node was down", () => {
    const elsewhere = tinyHistory(
      ["nemesis", "info", "start-crash"],
      ["nemesis", "info", "start-crash", ["crashed", ["n1"]]],
      [0, "invoke", "generate"],
      [0, "info", "generate", null, { error: "net-timeout" }]
    )
    const [anomaly] = Composite.checkAvailability(elsewhere, { availability: "total" }).anomalies
    assert.strictEqual(anomaly!.message, "1 of 1 operations did not succeed, where all should.")
  })

  it("suggests --availability if nodes crashed", () => {
    const crashed = tinyHistory(
      ["nemesis", "info", "start-crash"],
      ["nemesis", "info", "start-crash", ["crashed", ["n0"]]],
      [0, "invoke", "generate"],
      [0, "info", "generate", null, { error: ["crash", "n0 crashed before it replied to generate"] }]
    )
    assert.deepStrictEqual(
      Composite.checkAvailability(crashed, { availability: "total" }).anomalies.map(({ message }) => message),
      [
        "1 of 1 operations did not succeed, where all should. " +
          "Requests fail while their node is down: --availability 0 accepts that."
      ]
    )
  })

  it("treats a fraction as a lower bound, which single-precision rounding may miss", () => {
    assert.isTrue(Composite.checkAvailability(history(3, 4), { availability: 0.75 }).validity)
    assert.isFalse(Composite.checkAvailability(history(2, 4), { availability: 0.75 }).validity)
    assert.isFalse(Composite.checkAvailability(history(9, 10), { availability: 0.9 }).validity)
  })
})

const failing = (process: number, error: unknown): ReadonlyArray<TinyEntry> => [
  [process, "invoke", "add", process],
  [process, "info", "add", process, { error, exception: true }]
]

const checkExceptions = (...entries: ReadonlyArray<TinyEntry>) =>
  Composite.checkExceptions(tinyHistory(...entries), defaultOptions)

describe("Exceptions", () => {
  it("reports nothing if there are no exceptions", () => {
    const { results } = checkExceptions([0, "invoke", "add"], [0, "info", "add", null, { error: "net-timeout" }])
    assert.deepStrictEqual(results, { validity: true })
  })

  it("counts exceptions by kind, the most frequent first", () => {
    const busy = "indeterminate: throw+: {:type :rpc-error, :code 11, :name :temporarily-unavailable, :definite? true}"
    const { results, validity } = checkExceptions(
      ...failing(0, "indeterminate: Client read timeout"),
      ...failing(1, busy),
      ...failing(2, busy),
      ...failing(3, ["abort", "no"])
    )
    assert.isTrue(validity)
    assert.deepStrictEqual(
      results.exceptions?.map(({ class: kind, count, example }) => [kind, count, example.index]),
      [
        ["temporarily-unavailable", 2, 3],
        ["net-timeout", 1, 1],
        ["abort", 1, 7]
      ]
    )
  })

  it.each([
    ["indeterminate: Malformed RPC response. The node sent…", "A reply of n1 to add is malformed."],
    [
      "indeterminate: Malformed RPC response. Maelstrom sent node n1 the following request:\n\n{:delta 1}\n\nThis is malformed because:\n\n{:value missing-required-key,\n :sum disallowed-key}\n\nSee doc/protocol.md for more guidance.",
      "A reply of n1 to add is malformed: value is missing, sum is unknown."
    ],
    [
      "indeterminate: Malformed RPC response. (…) {:echo missing-required-key}",
      "A reply of n1 to add is malformed: echo is missing."
    ],
    [
      ["malformed-rpc-response", "add_ok of n1: x is unknown, got 1"],
      "A reply of n1 to add is malformed: add_ok of n1: x is unknown, got 1."
    ]
  ])("finds malformed replies: %s", (error, message) => {
    assert.deepStrictEqual(
      checkExceptions(...failing(1, error)).warnings.map(({ name, message, operations }) => [
        name,
        message,
        operations.length
      ]),
      [["malformed-reply", message, 2]]
    )
  })
})

const busy = { error: ["temporarily-unavailable", "busy"] }
const refused: ReadonlyArray<TinyEntry> = [
  [0, "invoke", "send", 1],
  [0, "fail", "send", 1, busy]
]
const answered: ReadonlyArray<TinyEntry> = [
  [0, "invoke", "send", 2],
  [0, "ok", "send", 2]
]

const refusals = (...entries: ReadonlyArray<TinyEntry>) =>
  Composite.refusals(tinyHistory(...entries)).map(({ message, operations }) => [
    message,
    operations.map(({ index }) => index)
  ])

const exception = (error: string): TinyEntry => [0, "info", "add", 1, { error, exception: true }]

describe("Refusals", () => {
  it("are reported with their number if no fault explains them", () => {
    assert.deepStrictEqual(refusals(...answered, ...refused, ...refused, ...answered), [
      [
        "2 of 4 send operations were refused, though no fault was in force, for instance with temporarily-unavailable.",
        [2, 3]
      ]
    ])
  })

  it("are all counted if some came later than the start", () => {
    assert.deepStrictEqual(refusals(...refused, ...answered, ...refused), [
      [
        "2 of 3 send operations were refused, though no fault was in force, for instance with temporarily-unavailable.",
        [4, 5]
      ]
    ])
  })

  it("are reported for clients that treat every error as an exception, like Maelstrom's counter clients", () => {
    const maelstrom =
      "indeterminate: throw+: {:type :rpc-error, :code 11, :name :temporarily-unavailable, :definite? true}"
    for (const error of [maelstrom, "indeterminate: temporarily-unavailable: busy"]) {
      assert.lengthOf(refusals(...answered, [0, "invoke", "add", 1], exception(error)), 1, error)
    }
    assert.deepStrictEqual(refusals(...answered, [0, "invoke", "add", 1], exception("indeterminate: crash: no")), [])
  })

  it("are excused while a node starts, and during and shortly after a fault", () => {
    assert.deepStrictEqual(refusals(...refused), [])
    const fault: ReadonlyArray<TinyEntry> = [
      ["nemesis", "info", "start-partition", "majority"],
      ["nemesis", "info", "start-partition", ["isolated", { n0: ["n1"], n1: ["n0"] }]]
    ]
    const end: ReadonlyArray<TinyEntry> = [
      ["nemesis", "info", "stop-partition"],
      ["nemesis", "info", "stop-partition", "network-healed"]
    ]
    assert.deepStrictEqual(refusals(...answered, ...fault, ...refused), [])
    assert.deepStrictEqual(refusals(...answered, ...fault, ...end, ...refused), [])
    const later = Array.from({ length: 4 }, () => answered).flat()
    const late = [...answered, ...fault, ...end, ...later, ...refused]
    assert.lengthOf(refusals(...late), 1)
    // Nodes that need a leader get the time for an election.
    assert.deepStrictEqual(Composite.refusals(tinyHistory(...late), true, true, true), [])
    assert.lengthOf(Composite.refusals(tinyHistory(...answered, ...refused), true, true, true), 1)
  })

  it("are excused while three other requests are pending, but not two", () => {
    const others = [1, 2, 3].map((client): TinyEntry => [client, "invoke", "send", client])
    assert.deepStrictEqual(refusals(...answered, ...others, ...refused), [])
    assert.lengthOf(refusals(...answered, ...others.slice(1), ...refused), 1)
  })

  it("are correct replies if they depend on the value of a key", () => {
    const history = tinyHistory(
      ...answered,
      [0, "invoke", "cas"],
      [0, "fail", "cas", null, { error: ["precondition-failed"] }]
    )
    assert.deepStrictEqual(Composite.refusals(history, true), [])
    assert.lengthOf(Composite.refusals(history), 1)
    assert.lengthOf(Composite.refusals(tinyHistory(...answered, ...refused), true), 1)
  })
})

describe("Refusals after a wait", () => {
  it("are excused if a delayed message may have caused them", () => {
    const [begin, end, invocation, completion] = tinyHistory(...answered, ...refused)
    const isFound = (seconds: number, isPunctual: boolean) => {
      const late = { ...completion!, time: invocation!.time + seconds * 1e9 }
      return Composite.refusals([begin!, end!, invocation!, late], false, isPunctual).length > 0
    }
    assert.isTrue(isFound(1, true))
    assert.isFalse(isFound(1, false))
    assert.isTrue(isFound(0.002, false))
  })
})

const unknownOutcomes = (...entries: ReadonlyArray<TinyEntry>) =>
  Composite.unknownOutcomes(tinyHistory(...entries)).map(({ message }) => message)

describe("Unknown outcomes", () => {
  const crash: ReadonlyArray<TinyEntry> = [
    [0, "invoke", "send", 1],
    [0, "info", "send", 1, { error: ["crash", "TypeError: x is undefined"] }]
  ]
  const timeout: ReadonlyArray<TinyEntry> = [
    [0, "invoke", "read"],
    [0, "fail", "read", null, { error: "net-timeout" }]
  ]

  it("are reported with their number if no fault explains them", () => {
    assert.deepStrictEqual(unknownOutcomes(...answered, ...crash, ...crash, ...timeout), [
      "2 of 3 send operations had no known outcome, though no fault was in force, for instance with crash: TypeError: " +
        "x is undefined.",
      "1 of 1 read operations had no known outcome, though no fault was in force, for instance with net-timeout."
    ])
  })

  it.each([
    ["node.rb:7:in `put': full (IOError)\n\tfrom node.rb:9:in `main'\n", "node.rb:7:in `put': full (IOError)"],
    ['Traceback (most recent call last):\n  File "node.py", line 7, in put\nKeyError: 3\n', "node.py:7: KeyError: 3"],
    ["the store said:\n  full\n", "the store said: full"]
  ])("quote the error %j in one line, without a stack trace", (text, expected) => {
    assert.deepStrictEqual(
      unknownOutcomes(...answered, crash[0]!, [0, "info", "send", 1, { error: ["crash", text] }]),
      [
        `1 of 2 send operations had no known outcome, though no fault was in force, for instance with crash: ${expected}.`
      ]
    )
  })

  it("exclude refusals and the simulated crashes of log clients", () => {
    assert.deepStrictEqual(unknownOutcomes(...answered, ...refused, [0, "invoke", "crash"], [0, "info", "crash"]), [])
  })

  it("may be due to a late message, unless an error came at once", () => {
    const [begin, end, invocation, completion] = tinyHistory(...answered, ...crash)
    const isFound = (time: number) =>
      Composite.unknownOutcomes([begin!, end!, invocation!, { ...completion!, time }], false).length > 0
    assert.isTrue(isFound(invocation!.time))
    assert.isFalse(isFound(completion!.time))
  })

  it("are excused during a fault", () => {
    const fault: ReadonlyArray<TinyEntry> = [
      ["nemesis", "info", "start-pause", "all"],
      ["nemesis", "info", "start-pause", ["paused", ["n1"]]]
    ]
    assert.deepStrictEqual(unknownOutcomes(...answered, ...fault, ...crash), [])
  })
})
