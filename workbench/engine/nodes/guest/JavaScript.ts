/**
 * Runs modules in JavaScript and TypeScript as guests: each in a realm of its own, whose globals and built-in modules
 * are those of {@link NodeModules.make}.
 *
 * Node has to be started with {@link flags}, which a worker thread can be given.
 */
import { Result } from "effect"
import { AsyncLocalStorage } from "node:async_hooks"
import { spawnSync } from "node:child_process"
import { readFileSync, statSync } from "node:fs"
import * as Module from "node:module"
import { basename, dirname, extname } from "node:path"
import { fileURLToPath, pathToFileURL } from "node:url"
import * as Util from "node:util"
import * as Vm from "node:vm"
import { getOrInsert } from "../../collections/MultiMap.ts"
import * as EventLoop from "./EventLoop.ts"
import type { Guest, Machine, Program, Watcher } from "./Guest.ts"
import * as NodeModules from "./NodeModules.ts"

/** The flags of Node that guests in JavaScript need. */
export const flags = ["--experimental-vm-modules", "--experimental-import-meta-resolve"]

/** Whether Node has the flags. */
export const isSupported = "SourceTextModule" in Vm

/** The program whose main module is in this file. Each start has modules of its own. */
export const program = (file: string, args: ReadonlyArray<string>): Program => {
  listen()
  return (machine) => start(file, args, machine)
}

/** The guest whose code runs, also in what that code sets off. */
const current = new AsyncLocalStorage<EventLoop.EventLoop>()

let isListening = false

/** Lets a guest end with the errors that it does not catch, and not this process. */
const listen = () => {
  if (!isListening) {
    isListening = true
    const blame = (error: unknown, rejected?: unknown) => {
      const guest = current.getStore()
      if (guest === undefined) {
        throw error
      }
      guest.fail(error, rejected)
    }
    process.on("uncaughtException", (error) => blame(error))
    process.on("unhandledRejection", blame)
  }
}

const start = (file: string, args: ReadonlyArray<string>, machine: Machine): Guest => {
  const loop: EventLoop.EventLoop = EventLoop.make(
    machine,
    (then) => void setImmediate(then),
    Util.inspect,
    (error, rejected) => modules.handle(error, rejected)
  )
  const run = (work: () => unknown) => current.run(loop, () => loop.run(work))
  const modules: NodeModules.NodeModules = NodeModules.make(machine, loop, file, args)
  const context = Vm.createContext(Object.assign(modules.globals, machine.watcher?.globals))
  modules.adapt(Vm.runInContext("globalThis", context) as typeof globalThis)

  // With an await at its top, the main module may not be done before the test is.
  run(() =>
    loop
      .during(() => makeLoader(file, context, modules, loop, machine.watcher).load(file))
      .then(({ done }) => done)
      .catch(loop.fail)
  )
  return {
    deliver: (line) => run(() => modules.stdin.push(line)),
    kill: loop.kill
  }
}

/** A CommonJS module. */
interface Required {
  exports: unknown
  readonly id: string
  readonly filename: string
}

/** Loads ES modules, and CommonJS modules within them, as Node does. */
const makeLoader = (
  mainFile: string,
  context: Vm.Context,
  { builtin }: NodeModules.NodeModules,
  loop: EventLoop.EventLoop,
  watcher: Watcher | undefined
) => {
  const codeOf = (path: string) => (watcher === undefined ? sourceOf(path) : watchedSourceOf(path, watcher))
  const modules = new Map<string, Promise<Vm.Module>>()
  const required = new Map<string, Required>()

  const makeRequire = (from: string) => {
    const { resolve } = Module.createRequire(from)
    const require = (specifier: string): unknown => {
      if (Module.isBuiltin(specifier)) {
        return builtin(specifier, makeRequire)
      }
      const path = resolve(specifier)
      const before = required.get(path)
      if (before !== undefined) {
        return before.exports
      }
      const module: Required = { exports: {}, id: path, filename: path }
      required.set(path, module)
      if (path.endsWith(".json")) {
        module.exports = JSON.parse(sourceOf(path))
      } else {
        const run = Vm.compileFunction(codeOf(path), commonJsParameters, { parsingContext: context, filename: path })
        Reflect.apply(run, module.exports, [module.exports, makeRequire(path), module, path, dirname(path)])
      }
      return module.exports
    }
    return Object.assign(require, { resolve, main: required.get(mainFile), cache: {} })
  }

  /** An ES module around what is there already. */
  const synthetic = (identifier: string, exported: unknown, exports: unknown = exported): Vm.Module => {
    const named = Object.entries(exports ?? {}).filter(([name]) => name !== "default")
    const module = new Vm.SyntheticModule(
      ["default", ...named.map(([name]) => name)],
      () => {
        module.setExport("default", exported)
        for (const [name, value] of named) {
          module.setExport(name, value)
        }
      },
      { context, identifier }
    )
    return module
  }
  const make = (url: string): Vm.Module => {
    if (Module.isBuiltin(url)) {
      return synthetic(url, builtin(url, makeRequire))
    }
    const path = fileURLToPath(url)
    if (isCommonJs(path)) {
      const exported = makeRequire(url)(path)
      return synthetic(
        url,
        exported,
        path.endsWith(".json") ? {} : { ...(exported as object), "module.exports": exported }
      )
    }
    return parse(path, codeOf(path), {
      context,
      identifier: url,
      initializeImportMeta: (meta: ImportMeta) =>
        Object.assign(meta, {
          url,
          filename: path,
          dirname: dirname(path),
          main: path === mainFile,
          resolve: (specifier: string) => import.meta.resolve(specifier, url)
        }),
      importModuleDynamically: async (specifier: string, _: unknown, attributes: Module.ImportAttributes) => {
        const { done, module } = await evaluate(await find(specifier, url, attributes))
        await done
        return module
      }
    })
  }
  // The functions here return promises, since `node:vm` asks for them.
  const find = async (
    specifier: string,
    from: string,
    attributes: Module.ImportAttributes = {}
  ): Promise<Vm.Module> => {
    const url = Module.isBuiltin(specifier) ? specifier : resolveFrom(specifier, from)
    if (url.endsWith(".json") && attributes["type"] !== "json") {
      const message = `Module "${url}" needs an import attribute of "type: json"`
      throw Object.assign(new TypeError(message), { code: "ERR_IMPORT_ATTRIBUTE_MISSING" })
    }
    return getOrInsert(modules, url, async () => make(url))
  }
  const evaluate = async (module: Vm.Module) => {
    await module.link((specifier, { identifier }, { attributes }) => find(specifier, identifier, attributes))
    // Its end is not awaited here: at its top, a module may wait for a message.
    return loop.during(async () => ({ module, done: module.evaluate() }))
  }
  return { load: async (file: string) => evaluate(await find(pathToFileURL(file).href, pathToFileURL(file).href)) }
}

/** The URL of an import. Fails as Node does if there is no such file. */
const resolveFrom = (specifier: string, from: string): string => {
  const url = import.meta.resolve(specifier, from)
  const path = fileURLToPath(url)
  const found = statSync(path, { throwIfNoEntry: false })
  if (found?.isFile() === true) {
    return url
  }
  const [code, problem] =
    found === undefined
      ? ["ERR_MODULE_NOT_FOUND", `Cannot find module '${path}'`]
      : ["ERR_UNSUPPORTED_DIR_IMPORT", `Directory import '${path}' is not supported resolving ES modules`]
  throw Object.assign(new Error(`${problem} imported from ${fileURLToPath(from)}`), { code })
}

/** Parses an ES module. `node:vm` does not tell where a syntax error is, so this asks Node. */
const parse = (path: string, code: string, options: Vm.SourceTextModuleOptions): Vm.Module => {
  try {
    return new Vm.SourceTextModule(code, options)
  } catch (error) {
    if (Util.types.isNativeError(error)) {
      const { stderr } = spawnSync(process.execPath, ["--check", path], { encoding: "utf8" })
      const [place = "", ...lines] = stderr.split("\n    at ", 1)[0]!.split("\n")
      error.stack = lines.length === 0 ? error.stack! : [...lines, `    at ${place}`].join("\n")
    }
    throw error
  }
}

const commonJsParameters = ["exports", "require", "module", "__filename", "__dirname"]

/** Sources as they are run, read once in a thread. */
const sources = new Map<string, string>()

const sourceOf = (path: string): string =>
  getOrInsert(sources, path, () => {
    const source = readFileSync(path, "utf8").replace(/^\uFEFF?(#!.*)?/, "")
    return /\.[cm]?ts$/.test(path) ? Module.stripTypeScriptTypes(source, { mode: "transform" }) : source
  })

/** TypeScript keeps its lines only if its types can be erased. Other modules, such as those with enums, are not watched. */
const watchedSourceOf = (path: string, { instrument }: Watcher): string => {
  const source = readFileSync(path, "utf8").replace(/^\uFEFF?(#!.*)?/, "")
  return Result.try(() => (/\.[cm]?ts$/.test(path) ? Module.stripTypeScriptTypes(source) : source)).pipe(
    Result.map((code) => instrument(path, source, code)),
    Result.getOrElse(() => sourceOf(path))
  )
}

/** Whether Node would take a file for CommonJS: by its ending, by its package, or since it has no import or export. */
const isCommonJs = (path: string): boolean => {
  const extension = extname(path)
  if (/^\.(c[jt]s|json)$/.test(extension)) {
    return true
  }
  if (/^\.m[jt]s$/.test(extension)) {
    return false
  }
  // Without a manifest, Node 24 returns the path of a file or folder.
  const manifest = Module.findPackageJSON(pathToFileURL(path))
  const hasManifest = manifest !== undefined && basename(manifest) === "package.json"
  const { type } = hasManifest ? (JSON.parse(sourceOf(manifest)) as { readonly type?: string }) : {}
  if (type !== undefined) {
    return type === "commonjs"
  }
  return Result.isSuccess(Result.try(() => Vm.compileFunction(sourceOf(path), commonJsParameters)))
}
