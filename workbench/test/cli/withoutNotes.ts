/**
 * A command's stderr without two notes: the command that repeats a long run, which a busy machine may print for any
 * run, and the hint that a JavaScript program could run in simulated time.
 */
export const withoutNotes = (stderr: string): string =>
  stderr.replaceAll(/^.*( is still running; to repeat it: .*|; --simulated runs it in simulated time)\n/gm, "")
