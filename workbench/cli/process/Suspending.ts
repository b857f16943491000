/** Node 24 before 24.20 suspends WebAssembly only with a flag. `main.ts` adds it before it loads the workbench. */

export const flag = "--experimental-wasm-jspi"

/** Whether this is such a Node, and it was started without the flag. */
export const lacksFlag = (): boolean =>
  process.versions.node.startsWith("24.") && !("Suspending" in WebAssembly) && !process.execArgv.includes(flag)

/**
 * Replaces this process with the same command and the flag, unless the system cannot do that. Unlike a child process,
 * the replacement ends when the command is killed.
 */
export const addFlag = (): void => {
  if (lacksFlag() && process.platform !== "win32") {
    process.execve?.(
      process.execPath,
      [process.execPath, flag, ...process.execArgv, ...process.argv.slice(1)],
      process.env
    )
  }
}
