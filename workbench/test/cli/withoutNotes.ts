/**
 * What a command printed to stderr, without its notes: how to repeat a run that takes some seconds, which any may on a
 * busy machine, and that a program in JavaScript could run in simulated time.
 */
export const withoutNotes = (stderr: string): string =>
  stderr.replaceAll(/^.*( is still running; to repeat it: .*|; --simulated runs it in simulated time)\n/gm, "")
