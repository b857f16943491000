/** Loaded before a program, with `--import`. At exit it prints the resources used, as the last line of stderr. */
import { writeSync } from "node:fs"

process.on("exit", () => {
  const { maxRSS, systemCPUTime, userCPUTime } = process.resourceUsage()
  writeSync(
    2,
    `\n${JSON.stringify({ cpuSeconds: (systemCPUTime + userCPUTime) / 1e6, peakMegabytes: maxRSS / 1e3 })}\n`
  )
})
