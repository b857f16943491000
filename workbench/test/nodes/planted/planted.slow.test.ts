import { describe } from "@effect/vitest"
import { bugs } from "../../../testbed/wrong/planted.ts"
import { findAll } from "../../../testbed/planted/run.ts"

describe("planted bugs", () => findAll(bugs.filter(({ isQuick }) => isQuick !== true)))
