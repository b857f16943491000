/** The entry of the report page. It shows the embedded run, or else the run of the page that opened it. */
import { render } from "preact"
import * as Finding from "../../../checkers/findings/Finding.ts"
import { type PageData, readPage } from "../../data/PageData.ts"
import { Report } from "./Report.tsx"
import * as Scene from "./Scene.ts"
import { lookAt, viewport } from "../../views/Viewport.ts"
import { unpack } from "../../views/unpack.ts"

const fromOpener = (): Promise<PageData> =>
  new Promise((resolve) => {
    addEventListener("message", ({ data, source }: MessageEvent<PageData>) => source === opener && resolve(data))
    ;(opener as Window).postMessage("ready", "*")
  })

// A page without a run still has the comment that marks its place.
const packed = document.querySelector("#run")!.textContent.trim()
const data = await (packed.startsWith("/*") ? fromOpener() : unpack(packed, "gzip").then(readPage))
const scene = Scene.make(data)
const { end } = scene
// A period with few enough messages to tell them apart.
const { sent } = data.messages
viewport.value = { from: 0, to: Math.min(Math.max((sent[400] ?? end) * 1.2, 5000), end) }
const first = Finding.first(data.summary) ?? data.summary.example
if (first !== undefined && first.messages.length > 0) {
  lookAt(first, end)
}
// In a frame, the outer page has the same header.
document.querySelector<HTMLElement>(".site")!.hidden = globalThis.self !== globalThis.top
document.title = `${data.summary.title}: ${data.summary.verdict}`
render(<Report data={data} scene={scene} />, document.querySelector("main")!)
