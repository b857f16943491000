/** What the pages of the server have in common: a way back, what they load, and tables. */
import { useSignal } from "@preact/signals"
import type { ComponentChildren } from "preact"
import { useEffect } from "preact/hooks"

interface PageProps {
  readonly title: string
  readonly back?: ComponentChildren
  /** Why the page shows less than it should; empty if it does not. */
  readonly problem: string
  readonly children: ComponentChildren
}

export const Page = ({ back = <BackLink />, children, problem, title }: PageProps) => {
  useEffect(() => {
    document.title = title
  }, [title])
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

/** Loads what a page shows, again and again while that is changing. */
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
        ({ message }: Error) => {
          problem.value = message
        }
      )
    void begin()
    return () => clearTimeout(timer)
  }, [])
  return { found, problem }
}

/** A column of a table: its header, the class of its cells, and what they show of a row. */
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
            // On a phone, the names of columns are within the cells.
            <td key={index} class={column.class} data-label={typeof column.name === "string" ? column.name : undefined}>
              {column.show(row)}
            </td>
          ))}
        </tr>
      ))}
    </tbody>
  </table>
)

/** The link back to the list of runs, with the filter that it had last in this tab. */
export const BackLink = () => <a href={sessionStorage.getItem(key) ?? "/"}>← All runs</a>

/** Remembers the address of the list for {@link BackLink}. */
export const rememberList = (address: string): void => sessionStorage.setItem(key, address)

const key = "runs"
