import { Layer, Logger, References } from "effect"

/** A log entry: its level, its text, and its annotations. */
export interface LogEntry {
  readonly level: string
  readonly text: string
  readonly annotations: Readonly<Record<string, unknown>>
}

/** Records log entries instead of printing them. */
export const make = (): { readonly entries: ReadonlyArray<LogEntry>; readonly layer: Layer.Layer<never> } => {
  const entries: Array<LogEntry> = []
  const logger = Logger.make(({ cause, fiber, logLevel, message }) => {
    entries.push({
      level: logLevel,
      text: JSON.stringify([message, cause.reasons.map(String)]),
      annotations: fiber.getRef(References.CurrentLogAnnotations)
    })
  })
  return {
    entries,
    layer: Layer.merge(Logger.layer([logger]), Layer.succeed(References.MinimumLogLevel, "Trace"))
  }
}
