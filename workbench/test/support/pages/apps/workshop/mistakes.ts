/** Programs with the ordinary mistakes of beginners, and what the workshop says about each. */

/** A program whose own lines begin with line 3. */
export const nodeWith = (lines: string): string =>
  `import { Node } from "./maelstrom.mjs"\nconst node = new Node()\n${lines}\nnode.run()`

export const echo = 'node.on("echo", (src, body) => ({ echo: body.echo }))'

/** A program for challenge 1 whose handler begins with these lines, from line 4 on. */
export const handlerWith = (lines: string): string =>
  nodeWith(`node.on("echo", async (src, { echo }) => {\n${lines.replaceAll(/^/gm, "  ")}\n  return { echo }\n})`)

type Mistake = readonly [name: string, program: string, said: RegExp]

export const syntaxErrors: ReadonlyArray<Mistake> = [
  ["a name declared twice", nodeWith(`const seen = 1\n${echo}\nconst seen = 2`), /^In line 5: .*'seen' has already/],
  ["a constant without a value", nodeWith(`const x\n\n${echo}`), /^In line 3: .*Missing initializer/],
  ["curly quotes", nodeWith(`\n${echo.replace('"echo"', "“echo”")}`), /^In line 4: .*Curly quotes/],
  ["continue in forEach", handlerWith("node.ids.forEach(() => {\n  continue\n})"), /^In line 5: .*forEach, use return/],
  ["an unclosed string", handlerWith('const text = "one\nconst other = 2'), /^In line 4: .*Unterminated string/],
  ["= in an object", handlerWith("return { echo = echo }"), /^In line 4: .*takes a colon/],
  ["an unclosed block", handlerWith("if (echo) {\n  echo += ''"), /^In line 4: .*“\{” in this line is never closed/],
  [
    "an unclosed function",
    nodeWith(`function f() {\n  return 1\n\n${echo}`),
    /^In line 3: .*“\{” .* end of the program/
  ]
]

const stuck = (line: number) => new RegExp(`^On n0, line ${line}: This loop never came to an end`)

export const endlessLoops: ReadonlyArray<Mistake> = [
  ["while (true)", handlerWith("while (true) {}"), stuck(4)],
  [
    "retries without await",
    handlerWith(
      'let isDone = false\nwhile (!isDone) {\n  node.call("n0", { type: "init" }).then(() => (isDone = true))\n}'
    ),
    stuck(5)
  ],
  [
    "retries of a call with a typo",
    handlerWith(
      'while (true) {\n  try {\n    return await nod.call("n0", {})\n  } catch (error) {\n    console.error("retry", error)\n  }\n}'
    ),
    /^On n0, line 6: ReferenceError: nod is not defined\. After that: The loop in line 4 never came to an end/
  ],
  [
    "retries that swallow a typo",
    handlerWith('while (true) {\n  try {\n    return await nod.call("n0", {})\n  } catch {}\n}'),
    /^On n0, line 6: ReferenceError: .*nod.*\. Your program catches this error again and again\. After that: The loop in line 4 /
  ],
  [
    "a loop around a loop that ends",
    handlerWith("for (;;) {\n  for (let i = 0; i < 1e6; i++) echo.length\n}"),
    stuck(4)
  ],
  ["a loop inside a loop that would end", handlerWith("for (const id of node.ids)\n  do {} while (id)"), stuck(5)],
  [
    "a loop that awaits nothing real",
    handlerWith("let isDone\nagain: while (!isDone) { await 0; continue again }"),
    stuck(5)
  ],
  [
    "a function that repeats itself",
    handlerWith("echo += ''\nconst retry = () => void Promise.resolve().then(retry)\nretry()"),
    /^On n0, line 5: This function was called again and again/
  ]
]

export const thrownValues: ReadonlyArray<Mistake> = [
  ["a thrown text", handlerWith('throw "boom"'), /^In line 4: Thrown: 'boom'/],
  [
    "a thrown object",
    handlerWith('throw { code: 11, text: "boom" }'),
    /^In line 4: Thrown: \{ code: 11, text: 'boom' \}/
  ],
  [
    "a thrown object without a prototype",
    handlerWith("throw Object.create(null)"),
    /^In line 4: Thrown: \[Object: null/
  ],
  [
    "an object thrown in a timer",
    handlerWith("setTimeout(() => {\n  throw { a: 1 }\n})"),
    /^On n0, line 5: Thrown: \{ a: 1 \}$/
  ],
  [
    "an object thrown in a promise",
    handlerWith("Promise.resolve().then(() => {\n  throw { a: 1 }\n})"),
    /^In line 5: Thrown: \{ a: 1 \}\. Nothing catches/
  ]
]

/** A node of 3c that repeats each call until it succeeds, and misspells a function in line 12. */
export const typoWithRetries = (afterFailure = ""): string =>
  nodeWith(`const seen = new Set()
node.on("topology", () => ({}))
node.on("read", () => ({ messages: [...seen] }))
node.on("broadcast", (src, { message }) => {
  seen.add(message)
  node.ids.filter((id) => id !== node.id).forEach((id) => tell(id, message))
})

node.on("gossip", (src, { message }) => {
  remembr(message)
})
async function tell(id, message) {
  while (true) {
    try {
      return await node.call(id, { type: "gossip", message })
    } catch (error) { ${afterFailure} }
  }
}`)
