/** Opens a page in the browser of this machine. */
import { Console, Effect } from "effect"
import { ChildProcess } from "effect/process"

/** Also prints the path of the page, for machines without a browser. */
export const showPage = Effect.fn("showPage")(function* (page: string) {
  yield* Console.log(page)
  const [program, ...args] = openers[process.platform] ?? ["xdg-open"]
  const exitCode = yield* ChildProcess.make(program!, [...args, page], { stdout: "ignore", stderr: "ignore" }).pipe(
    Effect.flatMap((opened) => opened.exitCode),
    Effect.orElseSucceed(() => 1),
    Effect.scoped
  )
  if (exitCode !== 0) {
    yield* Console.error("glomers: found no browser to open it with")
  }
})

/** The commands that open a file with its default program. */
const openers: { readonly [platform in NodeJS.Platform]?: ReadonlyArray<string> } = {
  darwin: ["open"],
  win32: ["cmd", "/c", "start", ""]
}
