/** The page that starts a test, with the settings of a stored run if it is repeated. */
import { fromArguments, split } from "../../../plan/Scenario.ts"
import { quoted } from "../../../plan/Text.ts"
import { ScenarioForm } from "../../views/ScenarioForm.tsx"
import { Page, useLoaded } from "./Page.tsx"
import { choices, run, start } from "./Server.ts"

/** `from` is the stored run to repeat. Without it, the form starts with the arguments in `command`. */
type Props = { readonly from: string | null; readonly command: string }

const load = async ({ command, from }: Props) => {
  const [{ challenges, faults }, repeated] = await Promise.all([choices(), from === null ? undefined : run(from)])
  const scenario = fromArguments(repeated?.arguments ?? split(command || "3b"))
  // These entries have no strategies or flags to choose from.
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
  const hasProgram = (words: ReadonlyArray<string>) =>
    form?.program !== undefined && !("strategy" in fromArguments(words).flags)
  const commandOf = (words: ReadonlyArray<string>) =>
    quoted(["glomers", "test", ...words, ...(hasProgram(words) ? ["--bin", "./node.mjs", "--simulated"] : [])])
  const submit = (words: ReadonlyArray<string>) =>
    start(words, hasProgram(words) ? from : null).then(
      () => location.assign("/"),
      ({ message }: Error) => (problem.value = message)
    )
  return (
    <Page title={title} problem={problem.value}>
      <h1>{title}</h1>
      {form?.isUnknown === true && <p>{from} does not say how it was run. Choose a test yourself.</p>}
      {form !== undefined && (
        <div class="card">
          <ScenarioForm {...form} usualSeed="default" commandOf={commandOf} onSubmit={submit} />
        </div>
      )}
    </Page>
  )
}
