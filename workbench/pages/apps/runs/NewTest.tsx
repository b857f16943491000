/** The page that starts a test, with the settings and the program of a stored run or sweep if it is repeated. */
import { useSignal } from "@preact/signals"
import { useEffect } from "preact/hooks"
import { fromArguments, split, toCommand } from "../../../plan/Scenario.ts"
import { quoted } from "../../../plan/Text.ts"
import { type Refusal, ScenarioForm } from "../../views/ScenarioForm.tsx"
import { Page, useLoaded } from "./Page.tsx"
import * as Server from "./Server.ts"

interface Props {
  /** The stored run to repeat. */
  readonly from: string | null
  /** The sweep of which a run is repeated. */
  readonly sweep: string | null
  /** The arguments with which the form starts, instead of the stored ones. */
  readonly command: string | null
}

export const NewTestPage = (props: Props) => {
  const { found, problem } = useLoaded(() => load(props))
  const isSent = useSignal(false)
  const refusal = useSignal<Refusal | undefined>(undefined)
  // The browser's Back may show the page as it was left.
  useEffect(() => addEventListener("pageshow", () => (isSent.value = false)), [])
  const source = props.from ?? props.sweep
  const title = source === null ? "Run a test" : "Run again with …"
  const form = found.value
  const hasProgram = (words: ReadonlyArray<string>) =>
    form?.program !== undefined && !("strategy" in fromArguments(words).flags)
  const commandOf = (words: ReadonlyArray<string>) =>
    toCommand(hasProgram(words) ? [...words, ...form!.programWords] : words)
  const submit = async (words: ReadonlyArray<string>) => {
    if (isSent.value) {
      return
    }
    isSent.value = true
    refusal.value = undefined
    try {
      // A strategy in place of a stored program repeats nothing.
      const isRepeated = form!.program === undefined ? !form!.isUnknown : hasProgram(words)
      await Server.start(words, isRepeated ? source : null)
      keepInAddress(words)
      location.assign("/")
    } catch (error) {
      refusal.value = { words, text: (error as Error).message }
      isSent.value = false
    }
  }
  return (
    <Page title={title} problem={problem.value}>
      <h1>{title}</h1>
      {form?.isUnknown === true && (
        <p>{source} does not say how it was run, or this server cannot start its nodes. Choose a test yourself.</p>
      )}
      {form !== undefined && (
        <div class="card">
          <ScenarioForm
            {...form}
            programOf={() => form.program}
            usualSeed="default"
            commandOf={commandOf}
            onSubmit={submit}
            refusal={refusal.value}
          />
        </div>
      )}
    </Page>
  )
}

const load = async ({ command, from, sweep }: Props) => {
  const stored = from !== null ? Server.run(from) : sweep !== null ? Server.sweep(sweep) : undefined
  const [{ challenges, faults }, repeated] = await Promise.all([Server.choices(), stored])
  const scenario = fromArguments(command ? split(command) : (repeated?.arguments ?? ["3b"]))
  // These entries have no strategies or flags to choose from.
  const others = [
    { id: "all", title: "of Gossip Glomers", strategies: [], flags: {} },
    ...(scenario.challenge === "" ? [{ id: "", title: "none, a workload alone", strategies: [], flags: {} }] : [])
  ]
  return {
    choices: { challenges: [...others, ...challenges], faults },
    scenario,
    program: (repeated?.arguments && repeated.program) ?? undefined,
    programWords: repeated?.programWords ?? [],
    isUnknown: repeated?.arguments === null
  }
}

/** Lets the browser's Back return to the form as it was sent. */
const keepInAddress = (words: ReadonlyArray<string>): void => {
  const address = new URL(location.href)
  address.searchParams.set("command", quoted(words))
  history.replaceState(null, "", address)
}
