/** The space-time diagram of a run, in which the reader can move, zoom, search, and follow messages. */
import { signal, untracked, useComputed, useSignal, useSignalEffect } from "@preact/signals"
import { useEffect, useMemo, useRef } from "preact/hooks"
import { truncate } from "../../../data/DisplayText.ts"
import { maxOf } from "../../../data/Extremes.ts"
import * as Replies from "../../../record/Replies.ts"
import { draw } from "./draw.ts"
import { bodyLength, lost, matching, type PageData } from "../../data/PageData.ts"
import * as Scene from "./Scene.ts"
import { perSecond } from "../../data/Series.ts"
import { colours, highlighted, viewport } from "../../views/Viewport.ts"

/** The index of the message that the reader has clicked. */
const chosen = signal<number | undefined>(undefined)

export const Diagram = ({ data, scene }: { readonly data: PageData; readonly scene: Scene.Scene }) => {
  const canvas = useRef<HTMLCanvasElement>(null)
  const width = useSignal(900)
  const search = useSignal("")
  const hovered = useSignal<Scene.Point & { readonly index: number }>()
  const height = Scene.heightOf(scene)
  const geometry = useComputed(() => ({ ...viewport.value, width: width.value }))

  /** The messages that match the search. */
  const found = useComputed(() => matching(data, search.value))
  const isMarked = useComputed(() => {
    const [matching, ids, one] = [found.value, highlighted.value, chosen.value]
    const related = one === undefined ? undefined : new Set(exchange(data, one))
    return matching === undefined && ids === undefined && related === undefined
      ? undefined
      : (index: number) =>
          matching?.has(index) === true ||
          related?.has(index) === true ||
          (matching === undefined && ids?.has(data.messages.id[index]!) === true)
  })

  useEffect(() => {
    const observer = new ResizeObserver(([entry]) => (width.value = Math.floor(entry!.contentRect.width)))
    observer.observe(canvas.current!.parentElement!)
    return () => observer.disconnect()
  }, [])

  useSignalEffect(() => {
    const context = canvas.current!.getContext("2d")!
    const ratio = globalThis.devicePixelRatio
    canvas.current!.width = width.value * ratio
    canvas.current!.height = height * ratio
    context.scale(ratio, ratio)
    draw(context, { geometry: geometry.value, scene, data, colours: colours.value, isMarked: isMarked.value })
  })

  const move = (micros: number) => show(scene, viewport.value.from + micros, span())
  const zoom = (factor: number, at = viewport.value.from + span() / 2) => {
    const zoomed = Math.min(Math.max(span() * factor, 50), lengthOf(scene))
    show(scene, at - ((at - viewport.value.from) / span()) * zoomed, zoomed)
  }
  const showAll = () => show(scene, scene.start, lengthOf(scene))
  /** Selects the next or the previous message, among the found or highlighted messages if there are any. */
  const choose = (by: 1 | -1) => {
    const { id, sent } = data.messages
    const { from, to } = viewport.value
    const isWanted = (index: number) => found.value?.has(index) ?? highlighted.value?.has(id[index]!) ?? true
    // At the start of the run, a search also reaches the set-up.
    const firstShown = found.value !== undefined && from <= 0 ? 0 : Scene.firstSince(scene, from)
    let next = (chosen.value ?? (by === 1 ? firstShown - 1 : firstShown)) + by
    while (sent[next] !== undefined && !isWanted(next)) {
      next += by
    }
    const time = sent[next]
    if (time !== undefined) {
      chosen.value = next
      move(time < from || time > to ? time - (from + to) / 2 : 0)
    }
  }
  const messageAt = ({ offsetX: x, offsetY: y }: MouseEvent) =>
    Scene.messageAt(geometry.value, scene, { x, y }, isMarked.value)
  const pointAt = (event: MouseEvent) => {
    const index = messageAt(event)
    hovered.value = index === undefined ? undefined : { index, x: event.offsetX, y: event.offsetY }
  }

  // A search moves to its first match, unless a match is in view. The reader may then move on.
  useSignalEffect(() => {
    const times = Array.from(found.value ?? [], (index) => data.messages.sent[index]!)
    const { from, to } = viewport.peek()
    if (times.length > 0 && !times.some((time) => time >= from && time <= to)) {
      untracked(() => move(times[0]! - (from + to) / 2))
    }
  })

  const drag = useRef<{ x: number; moved: boolean } | undefined>(undefined)
  const keys: { readonly [key: string]: () => void } = {
    ArrowLeft: () => move(-span() / 8),
    ArrowRight: () => move(span() / 8),
    "+": () => zoom(0.6),
    "-": () => zoom(1 / 0.6),
    "0": showAll,
    ".": () => choose(1),
    ",": () => choose(-1),
    Escape: unmark
  }

  return (
    <section aria-label="Space-time diagram">
      <div class="bar">
        <input
          type="search"
          placeholder="Search messages: a text, a node, or =7 for a value"
          aria-label="Search messages"
          value={search.value}
          onInput={(event) => {
            chosen.value = undefined
            search.value = event.currentTarget.value
          }}
          onKeyDown={({ key, shiftKey }) => key === "Enter" && choose(shiftKey ? -1 : 1)}
        />
        <span class="buttons found">
          <button class="small" onClick={() => choose(-1)} aria-label="Previous message" title="Comma">
            ‹
          </button>
          <button class="small" onClick={() => choose(1)} aria-label="Next message" title="Full stop">
            ›
          </button>
        </span>
        <span class="muted" role="status">
          {`${found.value === undefined ? "" : `${found.value.size} of `}${data.messages.id.length} messages`}
        </span>
        <span class="buttons">
          <button onClick={() => zoom(0.6)} aria-label="Zoom in" title="Zoom in (+)">
            +
          </button>
          <button onClick={() => zoom(1 / 0.6)} aria-label="Zoom out" title="Zoom out (-)">
            −
          </button>
          <button onClick={showAll} title="Show the whole run (0)">
            All
          </button>
        </span>
      </div>
      {data.shortened > 0 && (
        <p class="muted incomplete">
          To stay small, this page has only part of the text of {data.shortened} of the {data.messages.id.length}{" "}
          messages, so a search can miss them. The run’s file of messages has all text.
        </p>
      )}
      <div class="diagram">
        <canvas
          ref={canvas}
          tabIndex={0}
          role="img"
          aria-label={`Messages of ${scene.lanes.length} lanes over time. Arrow keys move, plus and minus zoom, full stop and comma go from message to message.`}
          style={{ width: `${width.value}px`, height: `${height}px` }}
          onWheel={(event) => {
            const isSideways = Math.abs(event.deltaX) > Math.abs(event.deltaY)
            // Any other turn of the wheel scrolls the page.
            if (event.ctrlKey || event.metaKey) {
              event.preventDefault()
              zoom(1.0015 ** event.deltaY, Scene.timeAt(geometry.value, event.offsetX))
            } else if (isSideways) {
              event.preventDefault()
              move((event.deltaX / width.value) * span())
            }
          }}
          onPointerDown={(event) => {
            event.currentTarget.setPointerCapture(event.pointerId)
            drag.current = { x: event.clientX, moved: false }
          }}
          onPointerMove={(event) => {
            const from = drag.current
            const pixels = event.clientX - (from?.x ?? 0)
            if (from === undefined) {
              pointAt(event)
            } else if (from.moved || Math.abs(pixels) > 3) {
              hovered.value = undefined
              move(Scene.timeAt(geometry.value, 0) - Scene.timeAt(geometry.value, pixels))
              drag.current = { x: event.clientX, moved: true }
            }
          }}
          onPointerUp={(event) => {
            if (drag.current?.moved === false) {
              chosen.value = messageAt(event)
            }
            drag.current = undefined
          }}
          onPointerLeave={() => (hovered.value = undefined)}
          onKeyDown={(event) => {
            const act = keys[event.key]
            if (act !== undefined && !event.ctrlKey && !event.metaKey) {
              event.preventDefault()
              act()
            }
          }}
        />
        {hovered.value !== undefined && (
          <div
            class="tip"
            style={{ left: `${Math.min(hovered.value.x + 14, width.value - 330)}px`, top: `${hovered.value.y + 14}px` }}
          >
            <Message data={data} index={hovered.value.index} length={bodyLength} />
          </div>
        )}
      </div>
      <Scrubber scene={scene} found={found.value} />
      <div aria-live="polite">{chosen.value !== undefined && <Chosen data={data} index={chosen.value} />}</div>
      <p class="muted">
        Blue: clients. Others: between nodes. A cross: lost. Upright: took no time. Drag to move, press + and − or turn
        the wheel with Ctrl to zoom, point at a message to read it, click to follow it to its answer.
      </p>
    </section>
  )
}

const span = (): number => viewport.value.to - viewport.value.from

const lengthOf = ({ end, start }: Scene.Scene): number => end - start

/** Shows a period of `length` microseconds. A period that extends beyond the run is moved into the run. */
const show = ({ end, start }: Scene.Scene, begin: number, length: number): void => {
  const from = Math.max(Math.min(begin, end - length), start)
  viewport.value = { from, to: from + length }
}

const unmark = (): void => {
  chosen.value = undefined
  highlighted.value = undefined
}

/** The width of {@link Scrubber} in SVG units. */
const width = 240

/** The number of messages over the whole run, with marks at the matches of the search, and the visible period. */
const Scrubber = ({
  found,
  scene
}: {
  readonly scene: Scene.Scene
  readonly found: ReadonlySet<number> | undefined
}) => {
  const { sent } = scene.messages
  /** The share of the whole run that lies before a time. */
  const share = (time: number) => (time - scene.start) / lengthOf(scene)
  const curve = useMemo(() => {
    const rates = perSecond(sent.map(share), 1)
    const most = Math.max(...rates.map(([, rate]) => rate))
    return `M0 24${rates.map(([, rate], index) => `L${(width * index) / rates.length} ${24 - (rate / most) * 22}`).join("")}V24`
  }, [scene])
  const marks = useMemo(() => {
    const at = new Set(Array.from(found ?? [], (index) => Math.round(share(sent[index]!) * width)))
    return Array.from(at, (x) => `M${x} 0v24`).join("")
  }, [scene, found])
  const { from, to } = viewport.value
  return (
    <div class="scrubber">
      <svg viewBox={`0 0 ${width} 24`} preserveAspectRatio="none" aria-hidden="true">
        <path d={curve} />
        <path class="found" d={marks} />
      </svg>
      <div
        class="window"
        style={{ left: `${share(from) * 100}%`, width: `max(3px, ${(share(to) - share(from)) * 100}%)` }}
      />
      <input
        type="range"
        min="0"
        max="1000"
        aria-label="Time of the run that is shown"
        value={share((from + to) / 2) * 1000}
        onInput={(event) => {
          const middle = scene.start + (Number(event.currentTarget.value) / 1000) * lengthOf(scene)
          show(scene, middle - (to - from) / 2, to - from)
        }}
      />
    </div>
  )
}

/** The maximum number of log lines that are shown. */
const maxLines = 12

/** If there is no reply, log lines are shown up to this time after the message, in microseconds. */
const aftermath = 5000

/** The message that the reader has clicked, with its request or reply, and the log lines of that period. */
const Chosen = ({ data, index }: { readonly data: PageData; readonly index: number }) => {
  const messages = exchange(data, index)
  const lines = logged(data, messages)
  return (
    <div class="chosen">
      <div>
        {messages.map((other) => (
          <div key={other} class={other === index ? "exchanged picked" : "exchanged"}>
            <Message data={data} index={other} length={Infinity} />
            {other !== index && <button onClick={() => (chosen.value = other)}>Follow</button>}
          </div>
        ))}
        {lines.length > 0 && (
          <>
            <h3>What nodes logged meanwhile</h3>
            <ul class="logged">
              {lines.slice(0, maxLines).map(({ at, node, text }) => (
                <li>
                  <time>{(at / 1e6).toFixed(3)} s</time> <b>{node}</b> <code>{text}</code>
                </li>
              ))}
              {lines.length > maxLines && <li class="muted">{lines.length - maxLines} more lines</li>}
            </ul>
          </>
        )}
      </div>
      <button onClick={unmark}>Done</button>
    </div>
  )
}

/** The lines that sender and receiver logged while the messages were in flight. */
const logged = ({ logs, messages, parties }: PageData, exchanged: ReadonlyArray<number>) => {
  const nodes = new Set(exchanged.flatMap((index) => [parties[messages.src[index]!], parties[messages.dest[index]!]]))
  const from = messages.sent[exchanged[0]!]!
  const last = maxOf(exchanged.map((index) => messages.sent[index]! + Math.max(messages.took[index]!, 0)))
  const to = exchanged.length > 1 ? last : last + aftermath
  // The times of log lines are rounded to milliseconds.
  return logs.filter(({ at, node }) => at >= from - 1000 && at <= to && nodes.has(node))
}

interface MessageProps {
  readonly data: PageData
  readonly index: number
  /** The maximum number of characters that are shown of the body. */
  readonly length: number
}

const Message = ({ data, index, length }: MessageProps) => {
  const { body, dest, sent, src, took } = data.messages
  return (
    <div class="message">
      <strong>{`${data.parties[src[index]!]} → ${data.parties[dest[index]!]}`}</strong>{" "}
      <span class="muted">
        sent at {(sent[index]! / 1e6).toFixed(4)} s,{" "}
        {took[index] === lost
          ? "lost"
          : took[index]! < 0
            ? "still in flight at the end"
            : `arrived after ${(took[index]! / 1000).toFixed(1)} ms`}
      </span>
      <pre tabIndex={length === Infinity ? 0 : -1}>
        {truncate(body[index]!, length) || "(left out: the page would be too large)"}
      </pre>
    </div>
  )
}

/** An id at the cut of a body may lack digits, and follows again after the cut. */
const idIn = (text: string, key: string) => new RegExp(`"${key}":(\\d+)(?!\\d| \\.)`).exec(text)?.[1]

/** The indexes of a message and of its request or replies, in the order in which they were sent. */
const exchange = ({ messages: { body, dest, sent, src, took } }: PageData, index: number): ReadonlyArray<number> => {
  const ends = new Set([src[index], dest[index]])
  const timed = (at: number) => ({
    at,
    message: {
      src: String(src[at]),
      dest: String(dest[at]),
      // A body may be cut off, so it is not parsed.
      body: { msg_id: idIn(body[at]!, "msg_id"), in_reply_to: idIn(body[at]!, "in_reply_to") }
    },
    sent: sent[at]! * 1000,
    ...(took[at]! >= 0 && { received: (sent[at]! + took[at]!) * 1000 })
  })
  const onLink = [...body.keys()].filter((at) => ends.has(src[at]) && ends.has(dest[at])).map(timed)
  const { repliesTo, requestOf } = Replies.pair(onLink)
  const own = onLink.find(({ at }) => at === index)!
  const request = requestOf(own) ?? own
  return [request, ...repliesTo(request)].map(({ at }) => at)
}
