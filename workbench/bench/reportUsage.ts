/** Loaded before a program, with `--import`: says at its end, in the last line of stderr, what it took. */
import { writeSync } from "node:fs"

process.on("exit", () => {
  const { maxRSS, systemCPUTime, userCPUTime } = process.resourceUsage()
  writeSync(
    2,
    `\n${JSON.stringify({ cpuSeconds: (systemCPUTime + userCPUTime) / 1e6, peakMegabytes: maxRSS / 1e3 })}\n`
  )
})
