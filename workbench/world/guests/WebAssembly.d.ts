// The part of TypeScript's lib.dom.d.ts that Node.js has too.
declare namespace WebAssembly {
  type Imports = Record<string, Record<string, unknown>>
  class Module {
    constructor(bytes: Uint8Array | ArrayBuffer)
    static exports(module: Module): ReadonlyArray<{ readonly name: string }>
    static imports(module: Module): ReadonlyArray<{ readonly module: string; readonly name: string }>
    static customSections(module: Module, name: string): ReadonlyArray<ArrayBuffer>
  }
  class Instance {
    constructor(module: Module, imports: Imports)
    readonly exports: Record<string, unknown>
  }
  class RuntimeError extends Error {}
  interface Memory {
    readonly buffer: ArrayBuffer
  }
  function compile(bytes: Uint8Array | ArrayBuffer): Promise<Module>
}
