/** The entry of the pages of `glomers serve`: shows the page of the address. */
import { render, type VNode } from "preact"
import { NewTestPage } from "./NewTest.tsx"
import { ComparePage, RunPage } from "./RunPage.tsx"
import { RunsPage } from "./Runs.tsx"
import { SweepPage, SweepsPage } from "./Sweeps.tsx"

const query = new URLSearchParams(location.search)

const pages: { readonly [path: string]: VNode } = {
  "/run": <RunPage path={query.get("path") ?? ""} />,
  "/compare": <ComparePage paths={query.getAll("path")} />,
  "/new": <NewTestPage from={query.get("from")} sweep={query.get("sweep")} command={query.get("command")} />,
  "/sweeps": <SweepsPage />,
  "/sweep": <SweepPage path={query.get("path") ?? ""} />
}

document.querySelector(`.site nav [href="${location.pathname}"]`)?.setAttribute("aria-current", "page")
render(pages[location.pathname] ?? <RunsPage />, document.querySelector("main")!)
