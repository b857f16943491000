/** The entry of the workshop: the task and the editor on the left, and the stage with the result on the right. */
import { computed, effect, useSignal } from "@preact/signals"
import { render } from "preact"
import { useEffect, useRef } from "preact/hooks"
import { fromArguments, toArguments, toLink } from "../../../plan/Scenario.ts"
import { CommandLine, Copy, copyText } from "../../views/Copy.tsx"
import { ScenarioForm } from "../../views/ScenarioForm.tsx"
import { inWords } from "../../data/Numbers.ts"
import { commandOf, fileOf } from "./commandOf.ts"
import * as Passes from "./Passes.ts"
import { nameOfFile } from "./savedFile.ts"
import * as Session from "./Session.ts"
import { nodesOf, Stage } from "./Stage.tsx"
import * as Saved from "./Saved.ts"
import { ownLimitOf, tasks } from "./tasks.ts"
import { OtherTrials } from "./Trials.tsx"

const { dropped, editor, place } = Session

/** The lesson and the reference of each challenge, as HTML. */
const reference = Saved.read("reference") as { readonly [challenge: string]: string }

const savedName = computed(() => nameOfFile(Session.text.value))

/** The command for the arguments of a test, with the visitor's program unless our own nodes run. */
const commandFor = (words: ReadonlyArray<string>): string => {
  const { challenge, flags } = fromArguments(words)
  const isOurs = "strategy" in flags || !Object.hasOwn(tasks, challenge)
  const file = challenge === place.value.id ? (dropped.value ?? { name: savedName.value }) : {}
  return commandOf(words, isOurs ? undefined : fileOf(file))
}

const App = () => {
  const { flags, id } = place.value
  const task = tasks[id]
  const nodes = nodesOf(place.value)
  const strategy = Saved.entryOf(id)!.strategies.find(({ name }) => name === flags["strategy"])
  return (
    <>
      <section class="write" aria-label="The program">
        <h1 tabIndex={-1}>
          <small>Challenge {id}</small>
          {task?.title ?? Saved.entryOf(id)!.title}
        </h1>
        {task !== undefined && <p class="task">{task.text}</p>}
        <div class="tools">
          <div dangerouslySetInnerHTML={{ __html: reference[id] ?? "" }} />
          <details name="tools" id="test">
            <summary>
              How it is tested<span>, and what runs: {strategy?.name ?? "your program"}</span>
            </summary>
            <ScenarioForm
              key={toLink(Session.scenario.value)}
              choices={Saved.choices}
              scenario={Session.scenario.value}
              programOf={(challenge) => tasks[challenge] && "your program"}
              usualSeed="0"
              flagsOf={(challenge) => (Object.hasOwn(tasks, challenge) ? Saved.usualFlags(challenge) : {})}
              commandOf={commandFor}
              onSubmit={Session.submit}
            />
          </details>
        </div>
        {strategy !== undefined && (
          <p class="note">
            Our strategy <b>{strategy.name}</b> runs on the nodes: {strategy.summary}{" "}
            {task !== undefined && <a href={`#${id}`}>Back to your program</a>}
          </p>
        )}
        <OtherTrials />
        <Program isHidden={strategy !== undefined} />
        <div class="acts">
          <button class="main" id="run" onClick={Session.runProgram}>
            Run on {nodes.length === 1 ? "one node" : `${inWords(nodes.length).toLowerCase()} nodes`}
          </button>
          <span class="quiet keys">Ctrl + Enter</span>
          <More />
        </div>
      </section>
      <section class="watch night" aria-label="What happened">
        <Stage key={id} />
      </section>
    </>
  )
}

/** The editor, or a note about the file that replaces it. */
const Program = ({ isHidden }: { readonly isHidden: boolean }) => {
  const host = useRef<HTMLDivElement>(null)
  useEffect(() => {
    host.current!.append(editor.dom)
    void Session.showProgram()
  }, [])
  const file = dropped.value
  const { code } = place.value
  return (
    <>
      {Session.isDamaged.value && (
        <p class="note" role="alert">
          <b>This link is damaged</b>, perhaps cut short. Ask for it again. Your own program is unchanged.
        </p>
      )}
      {Saved.hasUnsaved.value && (
        <p class="note" role="alert">
          <b>This browser cannot save your work</b>: its storage is full or turned off. Save your program as a file
          before you close this page.
        </p>
      )}
      {code !== undefined && <p class="note">This program came with the link. It runs only when you say so.</p>}
      {!isHidden && file === undefined && <Drafts />}
      {file !== undefined && (
        <p class="note">
          The file <b>{file.name}</b> is used instead of the editor.{" "}
          <button class="small" onClick={() => (dropped.value = undefined)}>
            Back to the editor
          </button>
        </p>
      )}
      <div class="editor" id="code" ref={host} hidden={isHidden || file !== undefined} />
    </>
  )
}

/** Names the program in the editor and offers the others, if the visitor has more than one. */
const Drafts = () => {
  const { code, draft, id } = place.value
  const shown = code === undefined ? (draft ?? "") : "link"
  const names = [...new Set(["", ...Session.drafts.value, shown])]
  return names.length === 1 ? null : (
    <p class="note drafts">
      <label>
        In the editor:{" "}
        <select value={shown} onChange={({ currentTarget }) => Session.choose(currentTarget.value || undefined)}>
          {names.map((name) => (
            <option key={name} value={name}>
              {name || "your own program"}
            </option>
          ))}
        </select>
      </label>{" "}
      {shown !== "" && <a href={`#${id}`}>Back to your own</a>}
    </p>
  )
}

/** Opens a script in the editor, and runs any other file: a program in WebAssembly, or the results of a stored run. */
const openFile = async (file: File): Promise<void> => {
  const { name } = file
  const bytes = await file.arrayBuffer()
  if (name.endsWith(".wasm") || (!/\.([cm]?js|json)$/.test(name) && new Uint8Array(bytes).includes(0))) {
    dropped.value = { name, wasm: bytes }
    return Session.run()
  }
  const open = name.endsWith(".json") ? Session.openStored : Session.replaceProgram
  let content: string
  try {
    content = new TextDecoder("utf-8", { fatal: true }).decode(bytes)
  } catch {
    return Session.refuseFile(`${name} is not valid UTF-8: save it as UTF-8`)
  }
  open(content)
}

const onChosen = ({ currentTarget: input }: { readonly currentTarget: HTMLInputElement }): void => {
  void (input.files![0] && openFile(input.files![0]))
  // Otherwise the browser would ignore the same file the next time.
  input.value = ""
}

const download = (): void => {
  const href = URL.createObjectURL(new Blob([Saved.wholeOf(editor.text())], { type: "text/javascript" }))
  Object.assign(document.createElement("a"), { href, download: savedName.peek() }).click()
}

/** Follows the text about a link, if this page is a file, as under `glomers learn`. */
const onlyHere =
  location.protocol === "file:"
    ? " That address is a file, so it works only on this machine. To share your program, send the saved file and its command."
    : ""

/** Saves, shares, resets or replaces the program. */
const More = () => {
  const copied = useSignal(false)
  const makeLink = async () => {
    await Session.share()
    const link = Session.link.peek()
    copied.value =
      link !== undefined &&
      (await copyText(link).then(
        () => true,
        () => false
      ))
  }
  const { flags, id } = place.value
  const command = commandFor(toArguments(Session.scenario.value))
  const isOurs = flags["strategy"] !== undefined
  return (
    <details class="more">
      <summary>Save, share, begin again</summary>
      <div>
        <p>
          {isOurs || dropped.value !== undefined ? (
            "Repeat this test in a terminal:"
          ) : (
            <>
              <button class="small" onClick={download}>
                Save as {savedName.value}
              </button>{" "}
              and repeat this test in a terminal, in the folder of that file:
            </>
          )}
        </p>
        <p class="terminal">
          <CommandLine text={command} /> <Copy key={command} name="Copy" text={() => command} />
        </p>
        {!isOurs && ownLimitOf(id) !== undefined && <p>{ownLimitOf(id)}</p>}
        <p>
          <button class="small" onClick={() => void makeLink()}>
            Make a link
          </button>{" "}
          <span role="status">
            {Session.link.value !== undefined &&
              `${copied.value ? "The link is copied. " : ""}The address of this page has your program until your next edit.${onlyHere}`}
          </span>
        </p>
        <p>
          <button class="small" onClick={() => Session.replaceProgram(Saved.startOf(place.value.id))}>
            Begin again
          </button>{" "}
          with the first program
        </p>
        <p>
          <label class="button small">
            Open a file
            <input type="file" class="only-read" accept=".js,.mjs,.wasm,.json" onChange={onChosen} />
          </label>{" "}
          with JavaScript, a <code>.wasm</code> built from Go or Rust for WASI, or the <code>results.json</code> of a
          stored run. You can also drop it on this page.
        </p>
      </div>
    </details>
  )
}

/** Marks the passed challenges and the open challenge in the navigation. */
effect(() => {
  for (const station of document.querySelectorAll<HTMLElement>(".route [data-id]")) {
    const id = station.dataset["id"]!
    station.classList.toggle("is-done", Saved.passed.value.has(id))
    const link = station.querySelector("a")!
    if (id === place.value.id) {
      link.setAttribute("aria-current", "page")
      // The line is wider than a phone.
      const line = document.querySelector(".progress")!
      line.scrollLeft += link.getBoundingClientRect().left - line.clientWidth / 2
    } else {
      link.removeAttribute("aria-current")
    }
  }
})

// The address names the challenge, so this link must not change it.
document.querySelector(".skip")!.addEventListener("click", (event) => {
  event.preventDefault()
  editor.dom.querySelector<HTMLElement>(".cm-content")!.focus()
})

// The page names Ctrl on every system, and a Mac also takes Cmd. The editor must not see these keys as a new line.
addEventListener(
  "keydown",
  (event) => {
    if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) {
      event.preventDefault()
      event.stopPropagation()
      Session.runProgram()
    }
  },
  { capture: true }
)

addEventListener("dragover", (event) => event.preventDefault())
addEventListener("drop", (event) => {
  const file = event.dataTransfer?.files[0]
  if (file !== undefined) {
    event.preventDefault()
    void openFile(file)
  }
})

const main = document.querySelector("main")!
main.replaceChildren()
render(<App />, main)
// A program that came with a link runs only when the visitor says so. Our own strategies run at once.
if (place.value.flags["strategy"] !== undefined) {
  Session.run()
}
// The worker is most of the page's code, so it is loaded once the page can be used.
setTimeout(() => void Session.runner.prepare().then(Passes.resume), 200)
