/** The entry of the pages of `glomers serve`: shows the page of the address. */
import { render } from "preact"
import { NewTestPage } from "./NewTest.tsx"
import { ComparePage, RunPage } from "./Run.tsx"
import { RunsPage } from "./Runs.tsx"
import { SweepPage, SweepsPage } from "./Sweeps.tsx"

const query = new URLSearchParams(location.search)

const pageAt = (path: string) => {
  switch (path) {
    case "/run":
      return <RunPage path={query.get("path") ?? ""} />
    case "/compare":
      return <ComparePage paths={query.getAll("path")} />
    case "/new":
      return <NewTestPage from={query.get("from")} command={query.get("command") ?? ""} />
    case "/sweeps":
      return <SweepsPage />
    case "/sweep":
      return <SweepPage path={query.get("path") ?? ""} />
    default:
      return <RunsPage />
  }
}

document.querySelector(`.site nav [href="${location.pathname}"]`)?.setAttribute("aria-current", "page")
render(pageAt(location.pathname), document.querySelector("main")!)
