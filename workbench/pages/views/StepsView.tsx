/**
 * Draws the steps of a run. One row is open, at first the decisive row; arrow keys, a click or a tap open another.
 * Messages are arrows, requests of clients are filled boxes, and state is in outlined pills.
 */
import { signal, useSignal } from "@preact/signals"
import type { ComponentChildren } from "preact"
import { useEffect, useLayoutEffect, useMemo, useRef } from "preact/hooks"
import { seconds } from "../../checkers/findings/Description.ts"
import type { Sent } from "../../explain/Explanation.ts"
import type { Mark, Row, Strip } from "../data/Strip.ts"
import { arrowKeys, classes } from "./attributes.ts"

interface Props {
  readonly strip: Strip
  /** Is called with the lines of the open row, and with no lines when the strip is removed. */
  readonly onMarks?: (marks: ReadonlyArray<Mark>) => void
}

export const StepsView = ({ onMarks, strip }: Props) => {
  const { decisive, ending, facts, firstFinal, lanes, nodes, rows, start, title } = strip
  const chosen = useMemo(() => signal<number | undefined>(undefined), [strip])
  const open = chosen.value ?? decisive
  const host = useRef<HTMLDivElement>(null)
  useEffect(() => {
    const list = host.current!
    const row = list.querySelector<HTMLElement>(".is-open")!
    // A hint above the strip takes some of its room. Only the strip scrolls: the page stays at the verdict.
    const centring = new ResizeObserver(
      () => (list.scrollTop = row.offsetTop + (row.offsetHeight - list.clientHeight) / 2)
    )
    if (chosen.value === undefined) {
      centring.observe(list)
    } else {
      row.querySelector("button")!.focus({ preventScroll: true })
      row.scrollIntoView({ block: "nearest" })
    }
    onMarks?.(rows[open]!.marks)
    return () => {
      centring.disconnect()
      onMarks?.([])
    }
  }, [strip, open])
  // The number of characters that fit between two wires.
  const room = useSignal(Infinity)
  useLayoutEffect(() => {
    const picture = host.current!.querySelector(".lanes")!
    const measure = () => (room.value = (picture.clientWidth / lanes.length - labelMargin) / characterWidth)
    const resizing = new ResizeObserver(() => requestAnimationFrame(measure))
    measure()
    resizing.observe(picture)
    return () => resizing.disconnect()
  }, [strip])
  const places = rows.map((row) => placeOf(row, lanes, room.value))
  const onKeyDown = (event: KeyboardEvent) => {
    const by = arrowKeys[event.key]
    if (by !== undefined) {
      event.preventDefault()
      chosen.value = Math.min(Math.max(open + by, 0), rows.length - 1)
    }
  }
  const shown = lanes.filter((name) => nodes.includes(name)).length
  return (
    <div class="steps">
      <p class="title">{title}:</p>
      <div class="strip" ref={host} style={{ "--lanes": Math.max(lanes.length, 1) }} onKeyDown={onKeyDown}>
        <div class="names">
          <span>
            {shown > 0 && shown < nodes.length && <small>{`${shown} of the ${nodes.length} nodes`}</small>}
            {rows.some(({ holders }) => holders.length > 0) && (
              <small class="legend">a variable contains {ending!.value}</small>
            )}
          </span>
          <div class="lanes">
            <Beside lanes={lanes} of={(name) => [<b class={nodes.includes(name) ? "" : "is-store"}>{name}</b>]} />
          </div>
        </div>
        {start.length > 0 && (
          <div class="row">
            <span class="remark">Before the first request</span>
            <div class="lanes">
              <Beside
                lanes={lanes}
                of={(name) => start.filter(({ node }) => node === name).map(({ text }) => pill(text))}
              />
            </div>
          </div>
        )}
        <ol aria-label="Steps of the run">
          {rows.map((row, index) => (
            <li
              key={index}
              class={classes({
                row: true,
                "is-open": index === open,
                "is-bad": isBad(row),
                "is-decisive": index === decisive
              })}
              onClick={() => (chosen.value = index)}
            >
              {index === firstFinal && <p class="remark after">After the operations, the test reads the result</p>}
              <Caption rows={rows} index={index} isOpen={index === open}>
                {places[index] === "caption" && <Label row={row} lanes={lanes} />}
              </Caption>
              <Picture
                lanes={lanes}
                row={row}
                place={places[index]!}
                before={rows[index - 1]}
                isOpen={index === open}
              />
              {index === open && <div class="sources">{row.marks.map(quote)}</div>}
            </li>
          ))}
        </ol>
        {ending !== undefined && lanes.length > 0 && <Ending lanes={lanes} {...ending} />}
      </div>
      {facts.length > 0 && (
        <ul class="facts">
          {facts.map((fact) => (
            <li key={fact}>{fact}</li>
          ))}
        </ul>
      )}
    </div>
  )
}

const isBad = ({ answer, event, isWrong, message }: Row): boolean =>
  isWrong || event?.kind === "crash" || message?.fate === "lost" || answer?.fate === "lost"

/** In pixels, as `steps.css` sets a label. */
const [characterWidth, labelMargin] = [8, 14]

/** A label is on the wire of its server, or between two wires. If it would cross a wire, it is in the caption. */
type Place = "wire" | "gap" | "caption"

const placeOf = (row: Row, lanes: Strip["lanes"], room: number): Place => {
  if (endsOf(row, lanes) === undefined && laneOf(row, lanes) !== undefined) {
    return fits(row.text, 1.5 * room) ? "wire" : "caption"
  }
  return lanes.length === 0 || (gapOf(row, lanes) !== undefined && fits(row.text, room)) ? "gap" : "caption"
}

/** Whether a text takes about two lines of this length at most, and no word has to be broken. */
const fits = (text: string, room: number): boolean =>
  text.length <= 2 * room && text.split(" ").every((word) => word.length <= room)

/** The indexes of the lanes that the arrow of a step connects, if it has an arrow. */
const endsOf = ({ message }: Row, lanes: Strip["lanes"]): readonly [from: number, to: number] | undefined => {
  const [from, to] = [message?.src, message?.dest].map((name) => lanes.indexOf(name!)) as [number, number]
  return from >= 0 && to >= 0 && from !== to ? [from, to] : undefined
}

/** The lane of a step that concerns a single server. */
const laneOf = ({ event, node }: Row, lanes: Strip["lanes"]): string | undefined =>
  lanes.find((name) => name === (event ? String(event.nodes) : node))

/** The index of the lane to the left of a label: the label is beside the sender, or in the only gap. */
const gapOf = (row: Row, lanes: Strip["lanes"]): number | undefined => {
  const ends = endsOf(row, lanes)
  if (ends === undefined) {
    return lanes.length === 2 ? 0 : undefined
  }
  return ends[0] < ends[1] ? ends[0] : ends[0] - 1
}

/** The message or the fault of a step, in words. */
const Label = ({ lanes, row }: Pick<PictureProps, "lanes" | "row">) => {
  const kind = row.event ? "fault" : endsOf(row, lanes) ? "says" : row.message ? "request" : "own"
  return (
    <span class={classes({ label: true, [kind]: true, "is-wrong": row.isWrong })}>
      {row.text.split(/ +(?=⇒)/).map((part) => (
        <>
          <span>{breakable(part)}</span>{" "}
        </>
      ))}
    </span>
  )
}

/** Lets a field with a long name break after its equals sign, rather than within its value. */
const breakable = (text: string) => text.split(/(?<=\w{12}=)/).map((part, index) => [index > 0 && <wbr />, part])

interface CaptionProps extends Pick<Strip, "rows"> {
  readonly index: number
  readonly isOpen: boolean
  readonly children: ComponentChildren
}

/** The number of a step, its time if that has changed, its sender and receiver, and its notes. */
const Caption = ({ children, index, isOpen, rows }: CaptionProps) => {
  const { message, node, notes, time } = rows[index]!
  return (
    <button aria-current={isOpen ? "step" : undefined} tabIndex={isOpen ? 0 : -1}>
      <b>{index + 1}</b>
      <time>{(index === 0 || seconds(time) !== seconds(rows[index - 1]!.time)) && seconds(time)}</time>
      <span>{message ? `${message.src} → ${message.dest}` : node}</span>
      {notes.map((note) => (
        <small key={note}>{withKeyword(note)}</small>
      ))}
      {children}
    </button>
  )
}

/** Emphasises the words in capitals that name the kind of a note, such as "OUT OF DATE". */
const withKeyword = (note: string) => {
  const [, before, keyword, after] = /^([a-z ]+: )?([A-Z][A-Z ]+[A-Z]\b:?)(.*)/s.exec(note) ?? []
  return keyword === undefined ? note : [before, <strong>{keyword}</strong>, after]
}

interface PictureProps {
  readonly place: Place
  readonly lanes: Strip["lanes"]
  readonly row: Row
  readonly before: Row | undefined
  readonly isOpen: boolean
}

/** The wires of all lanes, and over them the message or the fault of a step, and then its effects. */
const Picture = ({ before, isOpen, lanes, place, row }: PictureProps) => {
  const { answer, changes, cut, down, holders, logged, message, variables } = row
  const [ends, gap] = [endsOf(row, lanes), gapOf(row, lanes)]
  const label = <Label row={row} lanes={lanes} />
  const effects = (name: string) => {
    const isHere = (each: { readonly node: string }) => each.node === name
    const held = isOpen ? variables.filter(isHere) : []
    return [
      ...changes.filter(isHere).map(({ text }) => pill(text)),
      ...logged.filter(isHere).map(({ text }) => <samp>logs: {text}</samp>),
      ...(held.length === 0
        ? []
        : [
            <div class="held">
              {held.map(({ name, text }) => (
                <span key={name}>{unbroken(`${name} = ${text}`)}</span>
              ))}
            </div>
          ])
    ]
  }
  return (
    <div class="lanes">
      <div class="wires">
        {lanes.map((name, at) => (
          <i
            key={name}
            class={classes({
              "was-lit": before?.holders.includes(name),
              "is-lit": holders.includes(name),
              "is-down": down.includes(name),
              "is-cut": cut.some((link) => link.includes(name) && link.includes(lanes[at + 1]!))
            })}
          />
        ))}
      </div>
      {place === "gap" && (
        <div
          class="beside"
          style={{ gridColumn: gap === undefined ? "1 / -1" : `${2 * gap + 2} / span 2`, "--wire": 0.5 }}
        >
          {label}
        </div>
      )}
      {place === "wire" && <Beside lanes={lanes} of={(name) => (name === laneOf(row, lanes) ? [label] : [])} />}
      {ends && arrow(message!, ends[0], ends[1])}
      {ends && answer && arrow(answer, ends[1], ends[0])}
      <div class="effects">
        <Beside lanes={lanes} of={effects} />
      </div>
      {lanes.length === 0 && changes.map(({ node, text }) => pill(`${node}.${text}`))}
    </div>
  )
}

/**
 * Puts the content of each lane at its wire. A lane has two columns of the grid, and content may extend halfway to the
 * next lane that has some, but never over another wire.
 */
const Beside = ({ lanes, of }: Pick<Strip, "lanes"> & { of: (name: string) => ReadonlyArray<ComponentChildren> }) => {
  const filled = lanes.map((name, at) => ({ name, at, content: of(name) })).filter(({ content }) => content.length > 0)
  return filled.map(({ at, content, name }, index) => {
    const [wire, left, right] = [2 * at + 1, filled[index - 1], filled[index + 1]]
    const from = Math.max(left ? left.at + at + 1 : 0, wire - 2)
    const to = Math.min(right ? right.at + at + 1 : 2 * lanes.length, wire + 2)
    const style = { gridColumn: `${from + 1} / ${to + 1}`, "--wire": (wire - from) / (to - from) }
    return (
      <div key={name} class="beside" style={style} role="group" aria-label={name}>
        {content}
      </div>
    )
  })
}

const arrow = ({ fate }: Sent, from: number, to: number) => (
  <i
    class={classes({ arrow: true, [fate]: true, "is-back": from > to })}
    style={{ gridColumn: `${2 * Math.min(from, to) + 2} / ${2 * Math.max(from, to) + 2}` }}
  />
)

const pill = (text: string) => <span class="pill">{unbroken(text)}</span>

/** Keeps a value on the line of its equals sign. */
const unbroken = (text: string): string => text.replace(" = ", " =\u00A0")

/** The nodes that had the value in question in the end. */
const Ending = ({ had, lacked, lanes, value }: Pick<Strip, "lanes"> & NonNullable<Strip["ending"]>) => (
  <div class="row ending">
    <span class="remark">In the final read</span>
    <div class="lanes">
      <Beside
        lanes={lanes}
        of={(name) =>
          lacked.includes(name)
            ? [<span class="lacks">✕ no {value}</span>]
            : had.includes(name)
              ? [<span class="has">✓ {value}</span>]
              : []
        }
      />
    </div>
  </div>
)

/** Quotes a line of the program. The style hides it while an editor beside the strip marks that line. */
const quote = ({ file, kind, line, note, source }: Mark) => (
  <p key={`${kind} ${note}`}>
    {kind === "sent" ? "Sent" : note} ({file}, line {line}): <code>{source}</code>
  </p>
)
