/** The official tests of the program on the stage, and those of the programs that the visitor has left behind. */
import { list } from "../../../data/list.ts"
import { officialTests } from "./Answer.ts"
import * as Passes from "./Passes.ts"
import * as Session from "./Session.ts"

/** How far the official tests of the program on the stage have got. */
export const OwnTrial = () => {
  const trial = Session.trial.value
  const text =
    Session.failedTest.value !== undefined
      ? `It passed a short test, and fails one of the ${officialTests} official tests.`
      : trial === undefined
        ? undefined
        : trial.ending === undefined
          ? `Official tests passed so far: ${trial.passed} of ${officialTests}.`
          : `It also passes ${officialTests} official tests.`
  return text === undefined ? null : (
    <p class="quiet" role="status">
      {text}
    </p>
  )
}

/** The other programs whose official tests are still running or have failed. */
export const OtherTrials = () => {
  const others = Passes.trials.value.filter((trial) => trial !== Session.trial.value)
  const running = others.flatMap(({ candidate: { id }, ending, passed }) =>
    ending !== undefined ? [] : passed === 0 ? id : `${id} (${passed} of ${officialTests} passed)`
  )
  const failed = others.filter(Passes.hasFailed)
  return (
    <>
      {running.length > 0 && <p class="note trials">The official tests are still running for {list(running)}.</p>}
      {failed.map((trial) => (
        <p key={trial.candidate.id} class="note" role="alert">
          <b>
            Your program for challenge {trial.candidate.id} fails one of the {officialTests} official tests
          </b>
          , so it earns no pass.{" "}
          <button class="small" onClick={() => Session.returnTo(trial)}>
            Show that test
          </button>
        </p>
      ))}
    </>
  )
}
