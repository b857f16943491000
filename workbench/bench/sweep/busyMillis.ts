/** The processor time of a process: Linux counts it in hundredths of a second. */
import { readFileSync } from "node:fs"

/** How many milliseconds all threads of a process together were busy so far. */
export const busyMillis = (pid: number): number => {
  const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1]!.split(" ")
  return (Number(fields[11]) + Number(fields[12])) * 10
}
