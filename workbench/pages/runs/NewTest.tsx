/** The page that starts a test, filled in from a stored run if that is to be run again. */
import { fromArguments, split, toArguments } from "../../runner/Scenario.ts"
import { ScenarioForm } from "../shared/ScenarioForm.tsx"
import { Page, useLoaded } from "./Page.tsx"
import { choices, run, start } from "./Server.ts"

interface Props {
  /** The stored run to repeat, if any. */
  readonly from: string | null
  /** Arguments of `glomers test` to begin with if no stored run is repeated. */
  readonly command: string
}

/** What the form begins with. */
const load = async ({ command, from }: Props) => {
  const [{ challenges, faults }, repeated] = await Promise.all([choices(), from === null ? undefined : run(from)])
  const scenario = fromArguments(repeated?.arguments ?? split(command || "3b"))
  // These have no strategies or flags to choose from.
  const others = [
    { id: "all", title: "of Gossip Glomers", strategies: [], flags: {} },
    ...(scenario.challenge === "" ? [{ id: "", title: "none, a workload alone", strategies: [], flags: {} }] : [])
  ]
  return {
    choices: { challenges: [...others, ...challenges], faults },
    scenario,
    program: (repeated?.arguments && repeated.program) ?? undefined,
    isUnknown: repeated?.arguments === null
  }
}

export const NewTestPage = ({ command, from }: Props) => {
  const { found, problem } = useLoaded(() => load({ command, from }))
  const title = from === null ? "Run a test" : "Run again with …"
  const form = found.value
  return (
    <Page title={title} problem={problem.value}>
      <h1>{title}</h1>
      {form?.isUnknown === true && <p>{from} does not say how it was run. Choose a test yourself.</p>}
      {form !== undefined && (
        <div class="card">
          <ScenarioForm
            {...form}
            onSubmit={(scenario) => {
              const isOurs = form.program === undefined || "strategy" in scenario.flags
              start(toArguments(scenario), isOurs ? null : from).then(
                () => location.assign("/"),
                ({ message }: Error) => {
                  problem.value = message
                }
              )
            }}
          />
        </div>
      )}
    </Page>
  )
}
