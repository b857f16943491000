/** For typedoc: leaves out the links to the sources if the repository lacks their remote, which would be a warning. */
import { spawnSync } from "node:child_process"
import { Application } from "typedoc"

/** Typedoc calls this. */
export const load = (app) => {
  app.on(Application.EVENT_BOOTSTRAP_END, ({ options }) => {
    const remote = spawnSync("git", ["remote", "get-url", options.getValue("gitRemote")], { cwd: import.meta.dirname })
    if (remote.status !== 0) {
      options.setValue("disableSources", true)
    }
  })
}
