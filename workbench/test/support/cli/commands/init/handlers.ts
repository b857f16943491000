/**
 * The handlers that `protocolCases.ts` and `ownTestCases.ts` need, in each language of `glomers init`.
 *
 * `relay` calls n2, and `forward` passes its request on to n2 and the reply back. `unencodable` replies with a value
 * that JSON cannot express. During `init`, n3 calls n2, and n4 starts background work as the template's comment says.
 * n0, which the template's own test starts, sets up a key. It then does what the variable `INIT_ACTION` says.
 */
import { readFileSync, symlinkSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { pathToFileURL } from "node:url"
import { languages } from "../../../../../cli/templates/Language.ts"

/** Adds the handlers to the node that `glomers init` has written into a folder. */
export const addHandlers = (name: keyof typeof languages, folder: string): void => {
  const edit = (file: string, change: (code: string) => string) =>
    writeFileSync(join(folder, file), change(readFileSync(join(folder, file), "utf8")))
  const [place, code] = handlers[name]
  edit(languages[name].handlers, (template) => template.replace(place, code))
  if (name === "ts") {
    symlinkSync(join(root, "node_modules"), join(folder, "node_modules"))
    edit("main.ts", (template) => template.replace('"glomers"', entry("index")))
    edit("node.test.ts", (template) =>
      template.replace('"glomers/vitest"', entry("../workbench/exports/vitest")).replace(/workload: .*/s, optionsOfEcho)
    )
  }
}

const root = join(import.meta.dirname, "../../../../../..")

const entry = (name: string) => JSON.stringify(pathToFileURL(join(root, "src", `${name}.ts`)))

/** The options with which the template's test in TypeScript sends the call that the handlers below answer. */
const optionsOfEcho = `workload: "echo", nodeCount: 1, timeLimit: "1 second" })`

/** The place in each template, and its replacement. */
const handlers = {
  ts: [
    /.*/s,
    `import { Effect, Schedule, Schema } from "effect"
    import { Node, Rpc, RpcServer, SeqKv } from ${entry("index")}
    import { Echo } from ${entry("protocol")}
    const [Ask, Relay, Forward] = ["ask", "relay", "forward"].map((type) => Rpc.make(type, { reply: { value: Schema.Int } }))
    const options = { schedule: Schedule.spaced("1 second").pipe(Schedule.upTo({ times: 1 })) }
    export const layer = Echo.toLayer(Effect.gen(function* () {
      const node = yield* Node
      yield* (yield* RpcServer).handle(Relay, () => node.call(Ask, "n2", {}, options))
      yield* (yield* RpcServer).handle(Forward, () => node.call(Forward, "n2", {}, options))
      const [action, store] = [process.env.INIT_ACTION, (yield* SeqKv).collection({ key: Schema.Int, value: Schema.Int })]
      if (action === "call") yield* Effect.forEach(Array(50).keys(), (key) => store.write(key, 0), { concurrency: 50 })
      if (action === "print") console.log("stray")
      if (action === "throw") throw new Error(action + " was planted")
      if (node.id === "n3") yield* node.call(Ask, "n2", {}, options)
      if (node.id === "n4") yield* Effect.forkScoped(Effect.forever(Effect.sleep(100)))
      return { echo: ({ echo }) => Effect.succeed({ echo }) }
    }))`
  ],
  js: [
    /^node\.run/m,
    `node.on("relay", async () => ({ value: (await node.call("n2", { type: "ask" })).value }))
    node.on("forward", (src, body) => node.call("n2", body))
    node.on("unencodable", () => ({ value: 1n }))
    node.on("init", async () => {
      if (node.id === "n0") await node.call("seq-kv", { type: "write", key: "k", value: 0 })
      const action = process.env.INIT_ACTION
      if (action === "call") await Promise.all(Array.from({ length: 50 }, () => node.call("seq-kv", { type: "read" })))
      const gossip = () => { node.send("n1", { type: "gossip" }); setImmediate(gossip) }
      if (action === "gossip") gossip()
      if (action === "linger") process.once("SIGTERM", () => setTimeout(() => { console.error("cleaned up"); process.exit() }, 100))
      if (action === "print") await new Promise(() => console.log("stray"))
      if (action === "throw") throw new Error(action + " was planted")
      if (node.id === "n3") await node.call("n2", { type: "ask" })
      if (node.id === "n4") setInterval(() => {}, 100)
    })
    $&`
  ],
  python: [
    /^if __name__/m,
    `import concurrent.futures, os, sys, threading, time
node.on("relay")(lambda src, body: {"value": node.call("n2", {"type": "ask"})["value"]})
node.on("forward")(lambda src, body: node.call("n2", body))
node.on("unencodable")(lambda src, body: {"value": {1}})
@node.on("init")
def init(src, body):
    if node.id == "n0": node.call("seq-kv", {"type": "write", "key": "k", "value": 0})
    action = os.environ.get("INIT_ACTION")
    if action == "call": list(concurrent.futures.ThreadPoolExecutor(50).map(node.call, ["seq-kv"] * 50, [{"type": "read"}] * 50))
    if action == "print": print("stray", flush=True); threading.Event().wait()
    if action == "throw": sys.exit(action + " was planted")
    if node.id == "n3": node.call("n2", {"type": "ask"})
    if node.id == "n4": threading.Thread(target=time.sleep, args=(99,), daemon=True).start()
$&`
  ],
  go: [
    "return node",
    `node.Handle("relay", func(string, Body) (Body, error) {
      reply, err := node.Call("n2", Body{"type": "ask"}, 1e9)
      return Body{"value": reply["value"]}, err
    })
    node.Handle("forward", func(_ string, body Body) (Body, error) { return node.Call("n2", body, 1e9) })
    node.Handle("init", func(string, Body) (_ Body, err error) {
      if node.ID == "n0" { _, err = node.Call("seq-kv", Body{"type": "write", "key": "k", "value": 0}, 1e9) }
      action, done := os.Getenv("INIT_ACTION"), make(chan bool)
      if action == "call" {
        for i := 0; i < 50; i++ { go func() { node.Call("seq-kv", Body{"type": "read"}, 1e9); done <- true }() }
        for i := 0; i < 50; i++ { <-done }
      }
      if action == "print" { os.Stdout.WriteString("stray") }
      if action == "throw" { panic(action + " was planted") }
      if node.ID == "n3" { _, err = node.Call("n2", Body{"type": "ask"}, 1e9) }
      if node.ID == "n4" { go func() { select {} }() }
      return
    })
    $&`
  ],
  rust: [
    /"init" =>.*/,
    `"relay" => {
      let reply = _node.call("n2", object([("type", "ask".into())]), std::time::Duration::from_secs(1)).await?;
      Ok(object([("value", reply["value"].clone())]))
    }
    "forward" => _node.call("n2", body.clone(), std::time::Duration::from_secs(1)).await,
    "init" => {
      let (second, node) = (std::time::Duration::from_secs(1), _node.clone());
      if node.id == "n0" { node.call("seq-kv", object([("type", "write".into()), ("key", "k".into()), ("value", "v".into())]), second).await?; }
      let action = std::env::var("INIT_ACTION").unwrap_or_default();
      if action == "call" {
        for node in vec![node.clone(); 50] {
          _node.spawn(async move { let _ = node.call("seq-kv", object([("type", "read".into())]), second).await; })
        }
      }
      if action == "print" { println!("stray"); loop { node.sleep(second).await } }
      if action == "throw" { panic!("{action} was planted") }
      if node.id == "n3" { node.call("n2", object([("type", "ask".into())]), second).await?; }
      if node.id == "n4" { _node.spawn(async move { loop { node.sleep(second).await } }) }
      Ok(object([]))
    }`
  ],
  ruby: [
    /^node\.run/m,
    `node.on("relay") { { value: node.call("n2", { type: "ask" })["value"] } }
    node.on("forward") { |_, body| node.call("n2", body) }
    node.on("unencodable") { { value: Float::NAN } }
    node.on("init") do
      node.call("seq-kv", { type: "write", key: "k", value: 0 }) if node.id == "n0"
      action = ENV["INIT_ACTION"]
      50.times { node.background { node.call("seq-kv", { type: "read" }) } } if action == "call"
      (puts "stray"; $stdout.flush; loop { node.sleep(1) }) if action == "print"
      raise NotImplementedError, "#{action} was planted" if action == "throw"
      node.call("n2", { type: "ask" }) if node.id == "n3"
      node.id == "n4" ? node.background { loop { node.sleep(0.1) } } : {}
    end
    $&`
  ],
  java: [
    "return node;",
    `node.on("relay", (src, body) -> Map.of("value", node.call("n2", Map.of("type", "ask")).get("value")));
    node.on("forward", (src, body) -> node.call("n2", body));
    node.on("init", (src, body) -> {
      if (node.id.equals("n0")) node.call("seq-kv", Map.of("type", "write", "key", "k", "value", 0));
      String action = System.getenv().getOrDefault("INIT_ACTION", "");
      java.util.concurrent.Callable<Object> read = () -> node.call("seq-kv", Map.of("type", "read"));
      if (action.equals("call")) java.util.concurrent.Executors.newCachedThreadPool().invokeAll(Collections.nCopies(50, read));
      if (action.equals("print")) { System.out.println("stray"); Thread.currentThread().join(); }
      if (action.equals("throw")) throw new ExceptionInInitializerError(action + " was planted");
      if (node.id.equals("n3")) node.call("n2", Map.of("type", "ask"));
      if (node.id.equals("n4")) new Thread(() -> { for (;;) java.util.concurrent.locks.LockSupport.park(); }).start();
      return Map.of();
    });
    $&`
  ]
} as const
