import { describe } from "@effect/vitest"
import { bugs } from "../wrong/layers/planted.ts"
import { findAll } from "../../support/nodes/planted/run.ts"

describe("planted bugs", () => findAll(bugs.filter(({ isQuick }) => isQuick !== true)))
