/** Distinguishes the frames of a program's own code from the frames of libraries in a stack trace. */

/** The file and line of the first frame that belongs to neither a library nor a runtime. */
export const ownPlace = (trace: ReadonlyArray<string>): string | undefined =>
  anyPlace(trace.filter((frame, index) => !isOfLibrary(frame, trace[index - 1] ?? "")))

/** The file and line of the first frame that names them. */
export const anyPlace = (trace: ReadonlyArray<string>): string | undefined => {
  const places = trace.map((frame) =>
    /(?:^|[\s"(/\\@])([\w.-]+\.[a-z]{1,5})(?:", line |:|\?vitest=\d+:)(\d+)/.exec(frame)
  )
  const [, file, line] = places.find(Boolean) ?? []
  return file && `${file}:${line}`
}

/** A stack trace of JavaScript without the frames of libraries, and without folders, which depend on the machine. */
export const withOwnFrames = (trace: string): string =>
  trace.replaceAll(/\n +at .*:\d+:\d+\)?/g, (frame) =>
    isOfLibrary(frame, "") ? "" : frame.replace(/(\w+:)?\/.*\//, "")
  )

/** Go names the function of a frame in the line above its path. */
const isOfLibrary = (frame: string, above: string): boolean =>
  libraries.some((pattern) => pattern.test(frame)) || (/\.(go|s):\d/.test(frame) && isOfGo.test(above))

/**
 * The files of our templates and of the workbench, and then the libraries of JavaScript, Python, Ruby, Rust, Go, Java
 * and C++. Each pattern is a part of the path that does not depend on where the language is installed.
 */
const libraries = [
  /\b(maelstrom\.(py|rb|rs|go|m?js)|json\.rs|Node\.java|Json\.java)\b/,
  /\/dist\/glomers(-[\w-]+)?\.mjs:/,
  /node_modules|\bnode:(?!\d)/,
  /\/lib(64)?\/(python|pypy)\d|\/(site|dist)-packages\//,
  /\/(lib|lib64|share)\/ruby\/|\/gems\/|\/rubygems[/.]|<internal:/,
  /\/rustc[/-]|\/registry\/src\/|\/git\/checkouts\/|\blibrary\/(std|core|alloc)\//,
  /@v\d+\.\d+\.\d+[^/]*\/|\/vendor\/[\w-]+\.\w+\//,
  // Go names an inlined closure after its caller, so only its path shows that it belongs to the standard library.
  /(^\s*|\/src\/)((bytes|maps|reflect|slices|strings)\/iter|sync\/oncefunc)\.go:/,
  /\bat (java|jdk|sun|kotlin|clojure)\./,
  /\/include\/c\+\+\/|\/(libsanitizer|compiler-rt)\//
]

/** A path does not show Go's standard library, least of all with `-trimpath`, but the package of a function does. */
const packagesOfGo =
  "archive bufio bytes cmp compress container context crypto database debug embed encoding errors expvar flag fmt go " +
  "hash html image index internal io iter log maps math mime net os path plugin reflect regexp runtime slices sort " +
  "strconv strings sync syscall testing text time unicode unique vendor weak"

const isOfGo = new RegExp(String.raw`^\s*(created by )?(panic\(|(${packagesOfGo.replaceAll(" ", "|")})[./])`)
