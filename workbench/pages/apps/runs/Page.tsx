/** Parts that all pages of the server share: the link back, the loading of data, and tables. */
import { useSignal } from "@preact/signals"
import type { ComponentChildren } from "preact"
import { useEffect } from "preact/hooks"

interface PageProps {
  readonly title: string
  readonly back?: ComponentChildren
  /** Why the page is incomplete; empty if it is complete. */
  readonly problem: string
  readonly children: ComponentChildren
}

export const Page = ({ back = <BackLink />, children, problem, title }: PageProps) => {
  useEffect(() => void (document.title = title), [title])
  return (
    <>
      <nav class="top" aria-label="Pages">
        {back}
      </nav>
      {children}
      {problem !== "" && (
        <p class="bad" role="alert">
          {problem}
        </p>
      )}
    </>
  )
}

/** The interval at which a page with a running sweep is updated, in milliseconds. */
const period = 3000

/** Loads the data of a page, and reloads it while it is changing. */
export const useLoaded = <A,>(load: () => Promise<A>, isChanging: (found: A) => boolean = () => false) => {
  const found = useSignal<A | undefined>(undefined)
  const problem = useSignal("")
  useEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined
    const begin = () =>
      load().then(
        (value) => {
          found.value = value
          timer = isChanging(value) ? setTimeout(begin, period) : undefined
        },
        ({ message }: Error) => (problem.value = message)
      )
    void begin()
    return () => clearTimeout(timer)
  }, [])
  return { found, problem }
}

/** A column of a table: its header, the class of its cells, and their content. */
export interface Column<in A> {
  readonly name: ComponentChildren
  readonly class?: string
  readonly show: (row: A) => ComponentChildren
}

interface TableProps<A> {
  readonly class: string
  readonly columns: ReadonlyArray<Column<A>>
  readonly rows: ReadonlyArray<A>
}

export const Table = <A,>({ class: name, columns, rows }: TableProps<A>) => (
  <table class={name}>
    <thead>
      <tr>
        {columns.map((column, index) => (
          <th key={index} scope="col" class={column.class}>
            {column.name}
          </th>
        ))}
      </tr>
    </thead>
    <tbody>
      {rows.map((row, index) => (
        <tr key={index}>
          {columns.map((column, index) => (
            // On a phone, each cell shows the name of its column.
            <td key={index} class={column.class} data-label={typeof column.name === "string" ? column.name : undefined}>
              {column.show(row)}
            </td>
          ))}
        </tr>
      ))}
    </tbody>
  </table>
)

export const Time = ({ millis, style }: { readonly millis: number; readonly style: "medium" | "short" }) => {
  const text = new Date(millis).toLocaleString("en", { dateStyle: "medium", timeStyle: style, hourCycle: "h23" })
  return <time dateTime={new Date(millis).toISOString()}>{text}</time>
}

export const number = (value: number): string => value.toLocaleString("en")

/** The key under which this tab stores the address of the list of runs, with its last filter. */
export const listKey = "runs"

export const BackLink = () => <a href={sessionStorage.getItem(listKey) ?? "/"}>← All runs</a>
