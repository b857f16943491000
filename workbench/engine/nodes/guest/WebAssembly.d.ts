// The part of TypeScript's lib.dom.d.ts that Node.js has too.
declare namespace WebAssembly {
  type ExportValue = unknown
  type ImportValue = unknown
  type Imports = Record<string, Record<string, ImportValue>>
  interface ModuleImportDescriptor {
    readonly module: string
    readonly name: string
  }
  class Module {
    constructor(bytes: Uint8Array | ArrayBuffer)
    static exports(module: Module): ReadonlyArray<{ readonly name: string }>
    static imports(module: Module): ReadonlyArray<ModuleImportDescriptor>
    static customSections(module: Module, name: string): ReadonlyArray<ArrayBuffer>
  }
  class Instance {
    constructor(module: Module, imports: Imports)
    readonly exports: Record<string, ExportValue>
  }
  class RuntimeError extends Error {}
  interface Memory {
    readonly buffer: ArrayBuffer
  }
  function compile(bytes: Uint8Array | ArrayBuffer): Promise<Module>
}
