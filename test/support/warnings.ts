import { vi } from "@effect/vitest"
import { Effect } from "effect"

/** The arguments of each warning that is printed until the scope closes. */
export const warnings = Effect.acquireRelease(
  Effect.sync(() => vi.spyOn(console, "warn").mockImplementation(() => {})),
  (spy) => Effect.sync(() => spy.mockRestore())
).pipe(Effect.map((spy) => spy.mock.calls))
