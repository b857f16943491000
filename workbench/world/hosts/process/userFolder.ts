import { homedir } from "node:os"
import { isAbsolute, resolve } from "node:path"

/** A folder of the user. The specification of XDG says to ignore a variable that has no absolute path. */
export const userFolder = (variable: keyof typeof inHome): string => {
  const named = process.env[variable] ?? ""
  return isAbsolute(named) ? named : resolve(homedir(), inHome[variable])
}

const inHome = { XDG_CACHE_HOME: ".cache", XDG_STATE_HOME: ".local/state" }
