/** Opens a page in the browser of this machine. */
import { Console, Effect } from "effect"
import { ChildProcess } from "effect/process"

/** Also prints the path of the page, for machines without a browser. */
export const showPage = Effect.fn("showPage")(function* (page: string) {
  yield* Console.log(page)
  const [program, ...args] = openers[process.platform] ?? ["xdg-open"]
  if (!(yield* succeeds(ChildProcess.make(program!, [...args, page], { stdout: "ignore", stderr: "ignore" })))) {
    yield* Console.error("glomers: found no browser to open it with")
  }
})

/** Runs a command, and returns whether it could be started and ended with exit code 0. */
export const succeeds = (command: ChildProcess.StandardCommand) =>
  Effect.flatMap(command, ({ exitCode }) => exitCode).pipe(
    Effect.match({ onSuccess: (code) => code === 0, onFailure: () => false }),
    Effect.scoped
  )

/** The commands that open a file with its default program. */
const openers: { readonly [platform in NodeJS.Platform]?: ReadonlyArray<string> } = {
  darwin: ["open"],
  win32: ["cmd", "/c", "start", ""]
}
