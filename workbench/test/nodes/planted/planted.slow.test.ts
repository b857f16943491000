import { describe } from "@effect/vitest"
import { bugs } from "../broken/planted.ts"
import { findAll } from "./run.ts"

describe("planted bugs", () => findAll(bugs.filter(({ isQuick }) => isQuick !== true)))
