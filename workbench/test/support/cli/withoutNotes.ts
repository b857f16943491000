/**
 * A command's stderr without its notes: the command that repeats a long run, which a busy machine may print for any
 * run, the hint that a program could run in simulated time, and the verdict of a run that is being shrunk.
 */
export const withoutNotes = (stderr: string): string =>
  stderr.replaceAll(
    /^.*( is still running; to repeat it: .*|; --simulated runs it in simulated time|\nSearching for the smallest .*)\n/gm,
    ""
  )
