/** The editor. Its colours avoid yellow, red and green, which have a meaning on these pages. */
import { defaultKeymap, history, historyKeymap } from "@codemirror/commands"
import { javascript } from "@codemirror/lang-javascript"
import { bracketMatching, HighlightStyle, indentOnInput, syntaxHighlighting } from "@codemirror/language"
import { setDiagnostics } from "@codemirror/lint"
import { presentableDiff } from "@codemirror/merge"
import { EditorState, type Line, StateEffect, StateField, type Text, Transaction } from "@codemirror/state"
import { Decoration, type DecorationSet, EditorView, keymap, lineNumbers } from "@codemirror/view"
import { tags } from "@lezer/highlight"
import type { Mark } from "../../data/Strip.ts"
import type { Mistake } from "./advice.ts"

const colours = HighlightStyle.define([
  { tag: tags.keyword, color: "var(--keyword)", fontWeight: "700" },
  { tag: tags.comment, color: "var(--soft)", fontStyle: "italic" },
  { tag: tags.literal, color: "var(--literal)" },
  { tag: [tags.variableName, tags.propertyName].map(tags.function), color: "var(--call)" }
])

const look = EditorView.theme({
  "&": { height: "100%", fontSize: "0.75rem", color: "var(--ink)" },
  "&.cm-focused": { outline: "none" },
  ".cm-scroller": { fontFamily: "var(--code)", lineHeight: "1.6", padding: "0.6rem 0" },
  ".cm-gutters": { background: "transparent", color: "var(--soft)", border: "none", paddingLeft: "0.4rem" },
  // Without `textRendering`, some systems round the width of each character up to whole pixels.
  ".cm-content": { letterSpacing: "-0.025em", textRendering: "geometricPrecision", caretColor: "var(--ink)" },
  ".cm-cursor": { borderLeftColor: "var(--ink)", borderLeftWidth: "2px" },
  "&.cm-focused .cm-selectionBackground, .cm-selectionBackground": {
    background: "color-mix(in oklab, var(--known), transparent 65%) !important"
  },
  ".cm-lintRange-error": { background: "color-mix(in oklab, var(--lost), transparent 78%)" },
  ".cm-line[data-note]": { boxShadow: "inset 4px 0 var(--known)", paddingLeft: "10px" },
  ".cm-line[data-note]::after": {
    content: "attr(data-note)",
    display: "block",
    font: "700 0.8125rem / 1.6 var(--text)",
    letterSpacing: "0"
  },
  ".cm-new, .cm-sent": {
    background: "color-mix(in oklab, var(--known), transparent 82%)",
    boxShadow: "inset 4px 0 var(--known)"
  },
  ".cm-tooltip": { background: "var(--paper)", color: "var(--ink)", border: "1px solid var(--rule)" }
})

/** Makes the editor. Tab moves the focus on, so keyboard users are not trapped. */
export const make = (onChange: () => void) => {
  const extensions = [
    lineNumbers(),
    history(),
    bracketMatching(),
    indentOnInput(),
    EditorView.lineWrapping,
    javascript(),
    syntaxHighlighting(colours),
    look,
    notes,
    EditorView.contentAttributes.of({ "aria-label": "Your program, in JavaScript", tabindex: "0" }),
    // The page opens a dropped file. CodeMirror would also paste it into the program.
    EditorView.domEventHandlers({ drop: ({ dataTransfer }) => dataTransfer?.files[0] !== undefined }),
    EditorView.updateListener.of(({ docChanged, transactions }) => {
      const isOwn = transactions.some((transaction) => transaction.annotation(Transaction.remote) !== true)
      return docChanged && isOwn ? onChange() : undefined
    }),
    keymap.of([...defaultKeymap, ...historyKeymap])
  ]
  const view = new EditorView({ extensions })
  const left = new Map<string, EditorState>()
  let shown = ""
  return {
    dom: view.dom,
    text: () => view.state.doc.toString(),
    /** Shows a document by its name, with its own undo history. Lines that `compared` lacks are highlighted. */
    show: (name: string, text: string, compared?: string): void => {
      left.set(shown, view.state.update({ effects: setNotes.of(Decoration.none) }).state)
      shown = name
      const before = left.get(name)
      const isKnown = before !== undefined && compared === undefined
      const marks =
        compared === undefined
          ? []
          : EditorView.decorations.compute(["doc"], ({ doc }) =>
              Decoration.set(newLines(doc, compared).map(({ from }) => isNew.range(from)))
            )
      view.setState(
        isKnown ? following(before, text).state : EditorState.create({ doc: text, extensions: [...extensions, marks] })
      )
      const [first] = compared === undefined ? [] : newLines(view.state.doc, compared)
      view.dispatch({ effects: first === undefined ? [] : EditorView.scrollIntoView(first.from, { y: "center" }) })
    },
    /** Takes over the text of another tab. The cursor stays in its place, and only own edits can be undone. */
    follow: (text: string): void => view.dispatch(following(view.state, text)),
    /** Replaces the whole text, which can be undone. */
    write: (insert: string): void => view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert } }),
    /** Marks the line of a mistake if it is known, and removes the previous mark. */
    mark: ({ line, message }: Mistake = { message: "" }): void => {
      const { from, to } = view.state.doc.line(Math.min(line ?? 1, view.state.doc.lines))
      view.dispatch(setDiagnostics(view.state, line === undefined ? [] : [{ from, to, message, severity: "error" }]))
    },
    /** Writes notes below the lines of a step, and scrolls to the first unless the text has changed since `tested`. */
    annotate: (marks: ReadonlyArray<Mark>, tested: string): void => {
      const { doc } = view.state
      const found = marks.flatMap(({ kind, line, note, source }) => {
        // The visitor may have added lines since the run.
        const [nearest] = linesOf(doc)
          .filter(({ text }) => text.trim() === source)
          .toSorted((left, right) => Math.abs(left.number - line) - Math.abs(right.number - line))
        return nearest
          ? [Decoration.line({ class: `cm-${kind}`, attributes: { "data-note": note } }).range(nearest.from)]
          : []
      })
      view.dispatch({ effects: setNotes.of(Decoration.set(found, true)) })
      if (found.length > 0 && doc.toString() === tested) {
        // CodeMirror's own scrolling would also move the page. A handler needs the room below its first line.
        const above = found.at(-1)!.from > found[0]!.from || marks[0]!.kind === "handled" ? 0.1 : 0.5
        view.scrollDOM.scrollTop = view.lineBlockAt(found[0]!.from).top - view.scrollDOM.clientHeight * above
      }
      // A note moves the lines below it. Off the screen, CodeMirror moves their numbers only if it is asked to scroll.
      view.dispatch({ effects: view.scrollSnapshot() })
    }
  }
}

/** Changes only the parts of a document that differ from `text`, outside the history for undo. */
const following = (state: EditorState, text: string): Transaction =>
  state.update({
    changes: presentableDiff(state.doc.toString(), text, { scanLimit: 5000 }).map(({ fromA, fromB, toA, toB }) => ({
      from: fromA,
      to: toA,
      insert: text.slice(fromB, toB)
    })),
    annotations: [Transaction.remote.of(true), Transaction.addToHistory.of(false)]
  })

const setNotes = StateEffect.define<DecorationSet>()

const notes = StateField.define<DecorationSet>({
  create: () => Decoration.none,
  update: (before, { changes, effects }) => effects.find((effect) => effect.is(setNotes))?.value ?? before.map(changes),
  provide: (field) => EditorView.decorations.from(field)
})

const linesOf = (doc: Text): ReadonlyArray<Line> => Array.from({ length: doc.lines }, (_, index) => doc.line(index + 1))

const isNew = Decoration.line({ class: "cm-new" })

/** The lines that another text does not have. */
const newLines = (doc: Text, other: string): ReadonlyArray<Line> => {
  const known = new Set(other.split("\n").map((line) => line.trim()))
  return linesOf(doc).filter(({ text }) => !known.has(text.trim()))
}
