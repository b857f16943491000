// Spoils the messages of a node. In simulated time, the seed of the run decides `Math.random`, and so the slips.
const pick = (list) => list[Math.floor(Math.random() * list.length)]

/** Values as JSON text, since JavaScript cannot write all of them. An empty text removes the field. */
const oddValues = [
  ["", "null", "true", "false"],
  ["0", "-1", "1", "7", "11", "13", "20", "1000000", "4294967296", "9007199254740991"],
  ["1.5", "-0", "-0.0", "3.0", "1e30", "1e400", "12345678901234567890", "-12345678901234567890"],
  ['""', '"x"', '"7"', '"error"', '"read"', '"init"', '"read_ok"', '"n1"', '"c1"', '"lin-kv"', '"r"', '"append"'],
  ['"__proto__"', '"constructor"', '"$&</script>\\u001b\\n\\u0000\\ud800"', `"${"long ".repeat(300)}"`],
  ["[]", "[[]]", "[null]", "[3.0]", "[1,1]", '["x",{}]', "[[1e30,3.0]]", "[[-1,null],[12345678901234567890,[]]]"],
  ["{}", '{"a":{}}', '{"toString":1}', '{"toJSON":1,"length":1e9}', '{"__proto__":[]}', '{"rawJSON":"x"}'],
  ['[{"toString":1}]', '{"constructor":[[0,0]]}']
]

/** Lists that are nested almost as deeply as a line may be. They are rare, because their results fill megabytes. */
const deepValue = `${"[".repeat(990)}${"]".repeat(990)}`

/** A slip spoils a `share` of the messages to one kind of receiver: it replaces or adds one field, or none. */
const makeSlip = () => ({
  receiver: pick([/^c/, /^c/, /^c/, /^n/, /^l|^s/]),
  share: pick([0.05, 0.3, 1]),
  /** Whether a reply becomes an error before its field is replaced. */
  refuses: Math.random() < 0.25,
  part: pick(["any", "any", "any", "leaf", "leaf", "leaf", "top", "top", "new", "none"]),
  place: Math.random(),
  value: pick(pick(oddValues)),
  /** Clients wait for five seconds. A message without any delay is lost. */
  delays: pick([[0], [0], [0], [0], [0, 0], [1500], [6000], [0, 6000], []]),
  ...(Math.random() < 0.01 && { value: deepValue, share: 0.05 })
})

const slips = Array.from({ length: pick([1, 1, 2, 3]) }, makeSlip)

/** These messages end a run if they are spoiled, so that is rare. */
const spoilsSetup = Math.random() < 0.03
const spoilsEnvelope = Math.random() < 0.03

/** The places of all values within a value, each as its holder and its key. */
const placesIn = (holder) =>
  typeof holder === "object" && holder !== null
    ? Object.keys(holder).flatMap((key) => [[holder, key]].concat(placesIn(holder[key])))
    : []

const parts = {
  any: placesIn,
  leaf: (body) =>
    placesIn(body).filter(
      ([holder, key]) => !(holder[key] instanceof Object) && !/^(type|in_reply_to|msg_id)$/.test(key)
    ),
  top: (body) => Object.keys(body).map((key) => [body, key]),
  new: (body) => ["msg_id", "in_reply_to", "code", "text", "key", "offsets", "toString"].map((key) => [body, key]),
  none: () => []
}

const marker = "the spoiled value"

const spoil = (message, { part, place, refuses, value }) => {
  const { in_reply_to } = message.body
  const refusal = refuses &&
    in_reply_to !== undefined && { type: "error", code: pick([11, 13]), text: "busy", in_reply_to }
  const copy = structuredClone({ ...message, body: refusal || message.body })
  const places = spoilsEnvelope ? parts.top(copy) : parts[part](copy.body)
  const [holder = {}, key] = places[Math.floor(place * places.length)] ?? []
  holder[key] = value === "" ? undefined : marker
  return JSON.stringify(copy).replace(`"${marker}"`, () => value)
}

/** Prints a message, spoiled by the first slip that strikes it. */
export const print = (message) => {
  const isSpared = ["init_ok", "topology_ok"].includes(message.body.type) && !spoilsSetup
  const slip = slips.find(({ receiver, share }) => !isSpared && receiver.test(message.dest) && Math.random() < share)
  const line = slip === undefined ? JSON.stringify(message) : spoil(message, slip)
  for (const delay of slip?.delays ?? [0]) {
    if (delay === 0) console.log(line)
    else setTimeout(() => console.log(line), delay)
  }
}
