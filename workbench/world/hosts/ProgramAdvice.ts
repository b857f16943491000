/** Explains why a file that was given as a program does not run, and what to do instead. */
import { closeSync, openSync, readSync, statSync } from "node:fs"
import { basename, extname } from "node:path"

/** The first bytes of a file, one character per byte. Empty if the file cannot be read. */
export const headOf = (file: string): string => {
  try {
    const opened = openSync(file, "r")
    const bytes = Buffer.alloc(256)
    const length = readSync(opened, bytes)
    closeSync(opened)
    return bytes.toString("latin1", 0, length)
  } catch {
    return ""
  }
}

/** The words after `#!` in the first line of a file, without their folders. */
export const interpreterOf = (file: string): ReadonlyArray<string> =>
  (/^#!(.*)/.exec(headOf(file))?.[1]?.match(/\S+/g) ?? []).map((word) => basename(word))

/** Explains that `bin` is a command line, source code or a WebAssembly component. Undefined otherwise. */
export const misuse = (bin: string): string | undefined => {
  const [command, ...args] = bin.split(/\s+/)
  const isFile = statSync(bin, { throwIfNoEntry: false }) !== undefined
  if (!isFile && args.length > 0) {
    const script = args.find((arg) => isScript.test(arg))
    const simulated = script === undefined ? "" : `, or in simulated time --bin ${script} --simulated`
    return `${bin} is a command line, expected a program with its arguments after --: --bin ${command} -- ${args.join(" ")}${simulated}`
  }
  if (headOf(bin).startsWith("\0asm\x0d\0\x01\0")) {
    return `${bin} is a component, expected a module of WebAssembly: build it for wasm32-wasip1 instead of wasm32-wasip2`
  }
  const compiler = isFile ? compilers.find(({ sources }) => sources.test(bin)) : undefined
  return compiler && `${bin} is source code, expected the program that is built from it: ${compiler.command}`
}

/** The file extensions of JavaScript and TypeScript. */
export const isScript = /\.[cm]?[jt]s$/

/** Why a script does not start its interpreter, as the end of a sentence; undefined for anything but a script. */
export const scriptProblem = (file: string): string | undefined => {
  const [first = ""] = headOf(file).split("\n")
  const interpreter = interpreters[extname(file)]
  if (first.startsWith("#!")) {
    return first.endsWith("\r")
      ? "its lines end with CRLF, which becomes part of the interpreter's name: save it with LF"
      : undefined
  }
  return interpreter && `its first line has to be #!/usr/bin/env ${interpreter}, or a shell runs it`
}

const interpreters: { readonly [ending: string]: string } = {
  ...Object.fromEntries([".js", ".mjs", ".cjs", ".ts", ".mts", ".cts"].map((ending) => [ending, "node"])),
  ".py": "python3",
  ".rb": "ruby",
  ".pl": "perl",
  ".lua": "lua"
}

const markOfGo = "\xff Go buildinf:"

/** The marks that each compiler leaves in its programs, and its command to build for WASI. */
const compilers = [
  {
    language: "Go",
    sources: /\.go$/,
    marks: [markOfGo],
    command: "GOOS=wasip1 GOARCH=wasm go build -o node.wasm ."
  },
  // The path of its library's source: /rustc/<commit>/library, or /usr/src/rustc-<version>/library from Debian.
  { language: "Rust", sources: /\.rs$/, marks: ["/rustc"], command: "cargo build --release --target wasm32-wasip1" },
  {
    language: "C or C++",
    sources: /\.(c|cc|cpp|cxx)$/,
    marks: ["GCC: (", "clang version"],
    command: "clang --target=wasm32-wasip1, with the WASI SDK"
  }
]

/** ELF, Mach-O for one processor and for several, and Windows' PE. */
const nativeFormats = ["\x7fELF", "\xcf\xfa\xed\xfe", "\xca\xfe\xba\xbe", "MZ"]

/** The compiler that has built a native program. */
const compilerOf = (file: string) =>
  isNative(file) ? compilers.find(({ marks }) => marks.some((mark) => contains(file, mark))) : undefined

/** Searches a file piece by piece, because an interpreter such as Node has more than 100 MB. */
const contains = (file: string, mark: string): boolean => {
  const piece = Buffer.alloc(pieceBytes + mark.length)
  const descriptor = openSync(file, "r")
  try {
    // The pieces overlap by the length of the mark.
    for (let position = 0; ; position += pieceBytes) {
      const length = readSync(descriptor, piece, { position })
      if (length === 0 || piece.subarray(0, length).includes(mark, 0, "latin1")) {
        return length > 0
      }
    }
  } finally {
    closeSync(descriptor)
  }
}

const pieceBytes = 2 ** 18

const isNative = (file: string): boolean => nativeFormats.some((magic) => headOf(file).startsWith(magic))

/** Go's runtime calls the kernel by itself, so no library can simulate it. */
export const isGo = (file: string): boolean => isNative(file) && contains(file, markOfGo)

/** Whether a native program is built from Go without `-race`, which the settings of its build would list. */
export const lacksRaceDetector = (file: string): boolean => isGo(file) && !contains(file, "build\t-race=true")

/** How to build a native program as WebAssembly instead; undefined if its language is unknown. */
export const webAssemblyAdvice = (file: string): string | undefined => {
  const compiler = compilerOf(file)
  return compiler && `build it as WebAssembly if it has no threads (${compiler.command})`
}

/** Why a file that is neither a script nor a suitable program for Linux cannot run in simulated time. */
export const notPortable = (bin: string, file: string): string => {
  if (!isNative(file)) {
    return `${bin} cannot run in simulated time, as it is neither a program nor a script that begins with #!`
  }
  const found = compilerOf(file)
  return found === undefined
    ? `${bin} is built for this machine; simulated time needs WebAssembly for WASI, which Go, Rust, C and Zig compile to`
    : `${bin} is built from ${found.language} for this machine; simulated time needs WebAssembly: ${found.command}`
}
