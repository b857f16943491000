/** Draws a strip. One row is open, at first the decisive row; arrow keys, a click or a tap open another. */
import { signal } from "@preact/signals"
import { useEffect, useMemo, useRef } from "preact/hooks"
import type { Cell, Field, Mark, Message, Row, Strip, Words } from "../data/Strip.ts"

interface Props {
  readonly strip: Strip
  /** Is called with the lines of the open row, and with no lines when the strip is removed. */
  readonly onMarks?: (marks: ReadonlyArray<Mark>) => void
}

export const StepsView = ({ onMarks, strip }: Props) => {
  const { decisive, lanes, leftOut, nodeCount, rows, value } = strip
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
  const onKeyDown = (event: KeyboardEvent) => {
    const by = arrowKeys[event.key]
    if (by !== undefined) {
      event.preventDefault()
      chosen.value = Math.min(Math.max(open + by, 0), rows.length - 1)
    }
  }
  const shown = new Set(lanes.flatMap(({ isStore, name }) => (isStore ? [] : name))).size
  return (
    <div
      class="strip"
      ref={host}
      data-lanes={lanes.length}
      style={{ "--lanes": lanes.length, "--rows": rows.length }}
      onKeyDown={onKeyDown}
    >
      <div class="names">
        <span>
          {shown < nodeCount && <small>{`${shown} of the ${nodeCount} nodes`}</small>}
          {value !== undefined && <span class="legend">has the value {value}</span>}
        </span>
        <div class="lanes">
          {lanes.map(({ isStore, name, note }, at) => (
            <b key={at} style={columnOf(at)}>
              <span class={isStore ? "is-store" : ""}>{name}</span> <small>{note}</small>
            </b>
          ))}
        </div>
      </div>
      <ol aria-label="Steps of the run">
        {rows.map((row, index) => (
          <li
            key={index}
            class={classes({ "is-open": index === open, "is-bad": row.isBad })}
            onClick={() => (chosen.value = index)}
          >
            {row.later !== undefined && (
              <>
                <span class="later">{row.later}</span>
                <div class="lanes is-later">
                  {rows[index - 1]!.cells.map(({ isLit }, at) => (
                    <div key={at} class={isLit ? "lane is-lit was-lit" : "lane"} style={columnOf(at)} />
                  ))}
                </div>
              </>
            )}
            <Step strip={strip} index={index} isOpen={index === open} />
          </li>
        ))}
      </ol>
      {leftOut > 0 && <p class="quiet">{leftOut} more steps are not shown.</p>}
    </div>
  )
}

/** A lane has two columns, with its wire between them, and a third as the gap to the next lane. */
const columnOf = (lane: number) => ({ gridColumn: `${3 * lane + 1} / span 2` })

const between = (from: number, to: number) => ({
  gridColumn: `${3 * Math.min(from, to) + 2} / ${3 * Math.max(from, to) + 2}`
})

export const arrowKeys: Readonly<Record<string, number>> = { ArrowDown: 1, ArrowRight: 1, ArrowUp: -1, ArrowLeft: -1 }

export const classes = (all: Readonly<Record<string, boolean | undefined>>): string =>
  Object.keys(all)
    .filter((name) => all[name])
    .join(" ")

export const Sentence = ({ words }: { readonly words: Words }) =>
  words.map((part, index) => (index % 2 === 0 ? part : <code key={index}>{part}</code>))

interface StepProps {
  readonly strip: Strip
  readonly index: number
  readonly isOpen: boolean
}

const Step = ({ index, isOpen, strip }: StepProps) => {
  const { lanes, rows } = strip
  const row = rows[index]!
  const { cells, cut, marks, message, words } = row
  const laneOf = (node: string) => lanes.findIndex(({ name }) => name === node)
  return (
    <div class="row">
      <button aria-current={isOpen ? "step" : undefined} tabIndex={isOpen ? 0 : -1}>
        <b>{index + 1}</b>
        <span>
          <Sentence words={words} />
        </span>
      </button>
      <div class="lanes" aria-hidden={!isOpen}>
        {cut.map(([from, to]) => (
          <div key={`${from} ${to}`} class="cut" style={between(laneOf(from), laneOf(to))}>
            {cut.length > (rows[index - 1]?.cut.length ?? 0) && "no link"}
          </div>
        ))}
        {cells.map(({ isDown, isLit, isWrong }, at) => {
          const wire = { lane: true, "was-lit": rows[index - 1]?.cells[at]!.isLit, "is-store": lanes[at]!.isStore }
          const states = classes({ ...wire, "is-lit": isLit, "is-wrong": isWrong, "is-down": isDown })
          return (
            <div key={at} class={states} style={columnOf(at)}>
              {held(cells[at]!, lanes[at]!.name, isOpen, at === message?.to ? message.known : [])}
            </div>
          )
        })}
        {message && message.from >= 0 && message.to >= 0 && message.from !== message.to && arrow(message, row, isOpen)}
      </div>
      {isOpen && <div class="sources">{marks.map(quote)}</div>}
    </div>
  )
}

/** An open row shows all fields of a lane, and a closed row shows one. */
const held = (cell: Cell, name: string, isOpen: boolean, known: ReadonlyArray<string>) => {
  const { brief, fields, isDown, isWrong, logged } = cell
  if (!isOpen || fields.length + logged.length === 0) {
    const text = isDown ? "down" : brief ? valueOf(shortened(brief)) : (logged[0] ?? (isWrong && "missing"))
    return text === false ? null : (
      <div class="held is-brief">
        <span>{text}</span>
      </div>
    )
  }
  return (
    <div class="held">
      <span class="only-read">{name}: </span>
      {fields.map((field) => named(field, known))}
      {logged.map((line, index) => (
        <i key={index}>{line}</i>
      ))}
    </div>
  )
}

/** Leaves out names, spaces and a long earlier value if a closed row has no room for them. */
const shortened = ({ before, name, text }: Field): Field => ({
  name,
  text: text.length <= 12 ? text : text.replaceAll(/\b[a-z_]+: |(?<=,) /g, ""),
  ...(before !== undefined && { before: before.length > 8 && text !== "" ? "" : before })
})

/** A value, after the value that it replaced. Numbers in `known` are underlined. */
const valueOf = ({ before, text }: Field, known: ReadonlyArray<string> = []) => {
  const parts = text.split(/(…?\d+)/).map((part, index) => (known.includes(part) ? <u key={index}>{part}</u> : part))
  return [before && <s key="before">{before}</s>, " ", before === undefined ? parts : text && <b key="now">{parts}</b>]
}

const named = (field: Field, known: ReadonlyArray<string>) => (
  <span key={field.name}>
    {field.name} {valueOf(field, known)}{" "}
  </span>
)

const arrow = (message: Message, row: Row, isOpen: boolean) => {
  const { carries, fields, from, isLost, known, to, type } = message
  const [left, right] = [Math.min(from, to), Math.max(from, to)].map((at) => row.cells[at]!.brief !== undefined)
  const line = row.marks.find(({ kind }) => kind === "sent")?.line
  const main = fields.findLast(({ text }) => text !== "true") ?? fields[0]
  const states = { "is-lost": isLost, "is-back": from > to, "after-value": left, "before-value": right }
  return (
    <div class={classes({ arrow: true, ...states })} style={between(from, to)}>
      <div>
        <div class={classes({ says: true, "is-lit": carries })}>
          <b>{type}</b>{" "}
          {isOpen && fields.length > 1 ? fields.map((field) => named(field, known)) : main && valueOf(main, known)}
        </div>
        {isOpen && line !== undefined && <strong>line {line}</strong>}
      </div>
    </div>
  )
}

/** Quotes a line of the program. The style hides it while an editor beside the strip marks that line. */
const quote = ({ file, kind, line, note, source }: Mark) => (
  <p key={kind}>
    {kind === "sent" ? "Sent" : note} ({file}, line {line}): <code>{source}</code>
  </p>
)
