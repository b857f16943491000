/** Finds lines about defects of the workbench in the output of other threads and processes, see `failOnDefects.ts`. */
import * as Defects from "../../data/Defects.ts"

/** Returns the output of a command. A line about a defect in it fails the running test. */
export const watched = (output: string): string => {
  for (const line of output.includes(Defects.marker) ? output.split("\n") : []) {
    if (line.includes(Defects.marker)) {
      Defects.observer.see(line)
    }
  }
  return output
}
