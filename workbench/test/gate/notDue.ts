/** Prints the long checks that this share leaves out, one on each line, for `.ci/run`. */
import { notDue } from "./LongChecks.ts"
import { current } from "./Share.ts"

for (const check of notDue(current)) {
  console.log(check)
}
