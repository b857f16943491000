/** Fails every test during which the workbench reported a defect of its own. A user would still get a verdict. */
import { afterEach, assert } from "vitest"
import * as Defects from "../../data/Defects.ts"

const lines: Array<string> = []

Defects.observer.see = (line) => void lines.push(line)

afterEach(() => assert.isEmpty(lines.splice(0).join("\n")))
