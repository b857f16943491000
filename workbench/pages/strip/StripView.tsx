/** Draws a strip. One row is open, at first the one that decided; arrow keys, a click or a tap open another. */
import { Fragment } from "preact"
import { useEffect, useRef, useState } from "preact/hooks"
import type { Cell, Field, Mark, Message, Row, Strip, Words } from "./Strip.ts"

interface Props {
  readonly strip: Strip
  /** Is called with the lines of the open row, and with none when the strip goes away. */
  readonly onMarks?: (marks: ReadonlyArray<Mark>) => void
}

export const StripView = ({ onMarks, strip }: Props) => {
  const { decisive, lanes, leftOut, rows, value } = strip
  const [chosen, choose] = useState<{ readonly strip: Strip; readonly index: number }>()
  const open = chosen?.strip === strip ? chosen.index : decisive
  const host = useRef<HTMLDivElement>(null)
  useEffect(() => {
    const list = host.current!
    const row = list.querySelector<HTMLElement>(".is-open")!
    if (chosen?.strip === strip) {
      row.querySelector("button")!.focus({ preventScroll: true })
      row.scrollIntoView({ block: "nearest" })
    } else {
      // Only the strip scrolls: the page stays at the verdict.
      list.scrollTop = row.offsetTop + row.offsetHeight / 2 - list.clientHeight / 2
    }
    onMarks?.(rows[open]!.marks)
    return () => onMarks?.([])
  }, [strip, open])
  const onKeyDown = (event: KeyboardEvent) => {
    const by = { ArrowDown: 1, ArrowRight: 1, ArrowUp: -1, ArrowLeft: -1 }[event.key]
    if (by !== undefined) {
      event.preventDefault()
      choose({ strip, index: Math.min(Math.max(open + by, 0), rows.length - 1) })
    }
  }
  return (
    <div
      class="strip"
      ref={host}
      data-lanes={lanes.length}
      style={{ "--lanes": lanes.length, "--rows": rows.length }}
      onKeyDown={onKeyDown}
    >
      <div class="names">
        <span>{value !== undefined && <span class="legend">has the value {value}</span>}</span>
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
            onClick={() => choose({ strip, index })}
          >
            {row.later !== undefined && (
              <>
                <span class="later">{row.later}</span>
                <div class="lanes is-later">
                  {rows[index - 1]!.cells.map(({ isLit }, at) => (
                    <div
                      key={at}
                      class={classes({ lane: true, "is-lit": isLit, "was-lit": isLit })}
                      style={columnOf(at)}
                    />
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

const classes = (all: Readonly<Record<string, boolean | undefined>>): string =>
  Object.keys(all)
    .filter((name) => all[name])
    .join(" ")

export const Sentence = ({ words }: { readonly words: Words }) => (
  <>{words.map((part, index) => (index % 2 === 0 ? part : <code key={index}>{part}</code>))}</>
)

const Step = ({
  index,
  isOpen,
  strip
}: {
  readonly strip: Strip
  readonly index: number
  readonly isOpen: boolean
}) => {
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
        {cells.map((cell, at) => {
          const { isDown, isLit, isWrong } = cell
          const states = { "is-lit": isLit, "is-wrong": isWrong, "is-down": isDown, "is-store": lanes[at]!.isStore }
          return (
            <div
              key={at}
              class={classes({ lane: true, ...states, "was-lit": rows[index - 1]?.cells[at]!.isLit })}
              style={columnOf(at)}
            >
              <Held
                cell={cell}
                name={lanes[at]!.name}
                isOpen={isOpen}
                known={at === message?.to ? message.known : []}
              />
            </div>
          )
        })}
        {message !== undefined && message.from >= 0 && message.to >= 0 && message.from !== message.to && (
          <Arrow row={row} message={message} isOpen={isOpen} />
        )}
      </div>
      {isOpen && <Sources marks={marks} />}
    </div>
  )
}

interface HeldProps {
  readonly cell: Cell
  readonly name: string
  readonly isOpen: boolean
  readonly known: ReadonlyArray<string>
}

/** An open row shows all that a lane holds, and a closed row one value. */
const Held = ({ cell: { brief, fields, isDown, isWrong, logged }, isOpen, known, name }: HeldProps) => {
  if (!isOpen || fields.length + logged.length === 0) {
    const text = isDown ? (
      "down"
    ) : brief === undefined ? (
      (logged[0] ?? (isWrong ? "missing" : undefined))
    ) : (
      <Value field={shortened(brief)} />
    )
    return text === undefined ? null : (
      <div class="held is-brief">
        <span>{text}</span>
      </div>
    )
  }
  return (
    <div class="held">
      <span class="only-read">{name}: </span>
      {fields.map((field) => (
        <span key={field.name}>
          {field.name} <Value field={field} known={known} />
        </span>
      ))}
      {logged.map((line, index) => (
        <i key={index}>{line}</i>
      ))}
    </div>
  )
}

/** Leaves out names and spaces if a closed row has no room for them. */
const shortened = (field: Field): Field =>
  field.text.length <= 12 ? field : { ...field, text: field.text.replaceAll(/\b[a-z_]+: |(?<=,) /g, "") }

/** A value, after the value that it replaced. Numbers in `known` are underlined. */
const Value = ({
  field: { before, text },
  known = []
}: {
  readonly field: Field
  readonly known?: ReadonlyArray<string>
}) => {
  const parts = text
    .split(/(…?\d+)/)
    .map((part, index) => (known.includes(part) ? <u key={index}>{part}</u> : <Fragment key={index}>{part}</Fragment>))
  return (
    <>
      {before !== undefined && before !== "" && <s>{before}</s>}{" "}
      {before === undefined ? parts : text !== "" && <b>{parts}</b>}
    </>
  )
}

const Arrow = ({
  isOpen,
  message,
  row
}: {
  readonly row: Row
  readonly message: Message
  readonly isOpen: boolean
}) => {
  const { carries, fields, from, isLost, known, to, type } = message
  const [left, right] = [Math.min(from, to), Math.max(from, to)].map((at) => row.cells[at]!.brief !== undefined)
  const line = row.marks.find(({ kind }) => kind === "sent")?.line
  const states = { "is-lost": isLost, "is-back": from > to, "after-value": left, "before-value": right }
  return (
    <div class={classes({ arrow: true, ...states })} style={between(from, to)}>
      <div>
        <div class={classes({ says: true, "is-lit": carries })}>
          <b>{type}</b>{" "}
          {isOpen && fields.length > 1
            ? fields.map((field) => (
                <span key={field.name}>
                  {field.name} <Value field={field} known={known} />{" "}
                </span>
              ))
            : fields.length > 0 && (
                <Value field={fields.findLast(({ text }) => text !== "true") ?? fields[0]!} known={known} />
              )}
        </div>
        {isOpen && line !== undefined && <strong>line {line}</strong>}
      </div>
    </div>
  )
}

/** Quotes the lines of a row. They are hidden while an editor beside the strip marks them. */
const Sources = ({ marks }: { readonly marks: ReadonlyArray<Mark> }) => (
  <div class="sources">
    {marks.map(({ file, kind, line, note, source }) => (
      <p key={kind}>
        {kind === "sent" ? "Sent" : note} ({file}, line {line}): <code>{source}</code>
      </p>
    ))}
  </div>
)
