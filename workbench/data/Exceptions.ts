/** Finds an exception or a panic in the log of a program, and the innermost line of the program's own code. */

/** The exception of a log in one line, such as `node.py:12: KeyError: 'sum'`. Undefined if there is none. */
export const summary = (log: ReadonlyArray<string>): string | undefined => {
  // A program may log exceptions and continue. Further panics usually follow from the first, as over a poisoned lock.
  const panic = log.findIndex((line) => isHeading(line) && isPanic.test(line))
  const at = panic >= 0 ? panic : log.findLastIndex(isHeading)
  const heading = log[at]
  if (heading === undefined) {
    return undefined
  }
  // Rust prints the message of a panic in the next line.
  const text = /panicked at .*\d:$/.test(heading) ? `${heading} ${log[at + 1] ?? ""}`.trimEnd() : heading
  const place = ownPlace(heading) ? undefined : framesOf(log, at).map(ownPlace).find(Boolean)
  return place === undefined ? text : `${place}: ${text}`
}

/** The lines of a log with the {@link summary} of its exception first, and without stack traces. */
export const condensed = (log: ReadonlyArray<string>): ReadonlyArray<string> => {
  const exception = summary(log)
  return exception === undefined
    ? log
    : [exception, ...log.filter((line) => !isOfTrace.test(line) && !exception.includes(line))]
}

/** Whether a log line names an exception, as `TypeError: …` and `panic: …` do. */
export const isException = (line: string): boolean =>
  /\w(Error|Exception)\b(:|\)|$)|(^|\d: )(Error|Exception): /.test(line) || isPanic.test(line)

const isPanic = /\bpanic(: |ked)|(^|\d: )fatal error: /

/** A frame or a logged message can contain the name of an exception too. */
const isHeading = (line: string): boolean => isException(line) && !/^\s|"in_reply_to"/.test(line)

const isOfTrace =
  /^\s|^Traceback |^stack backtrace:|^note: .*RUST_BACKTRACE|^goroutine \d|^created by |^[\w./]+\.\S+\(.*\)$/

/** The frames of the exception in a line, the innermost first. Python prints them before it, the innermost last. */
const framesOf = (log: ReadonlyArray<string>, at: number): ReadonlyArray<string> => {
  const begin = log.slice(0, at).findLastIndex((line) => !isIndented(line))
  const before = log.slice(begin + 1, at).filter((line) => line.startsWith('  File "'))
  const next = log.findIndex((line, index) => index > at && isHeading(line))
  return before.length > 0 ? before.toReversed() : log.slice(at + 1, next < 0 ? undefined : next).filter(isIndented)
}

const isIndented = (line: string): boolean => /^\s/.test(line)

/** The file and line that a frame names, unless they belong to a library or a runtime. */
const ownPlace = (frame: string): string | undefined => {
  const [, file, line] = /(?:^|[\s"(/\\@])([\w.-]+\.[a-z]{1,5})(?:", line |:)(\d+)/.exec(frame) ?? []
  return file === undefined || libraries.some((pattern) => pattern.test(frame)) ? undefined : `${file}:${line}`
}

/** The files of our templates, and then the libraries of JavaScript, Python, Ruby, Rust, Go and Java. */
const libraries = [
  /\b(maelstrom\.(py|rb|rs|go|m?js)|json\.rs|Node\.java|Json\.java)\b/,
  /node_modules|\bnode:/,
  /\/lib\/python|-packages\//,
  /\/lib\/ruby|\/gems\//,
  /\/rustc|\/\.cargo\/|\blibrary\/(std|core|alloc)\//,
  /\/pkg\/mod\/|\/(lib|local|share)\/go[^/]*\/src\/|\/src\/runtime\//,
  /\bat (java|jdk|sun|kotlin|clojure)\./
]
