/** Helpers for the attributes of elements. */

/** The names of the classes that apply. */
export const classes = (all: Readonly<Record<string, boolean | undefined>>): string =>
  Object.keys(all)
    .filter((name) => all[name])
    .join(" ")

/** The direction in which each arrow key moves through a list. */
export const arrowKeys: Readonly<Record<string, number>> = { ArrowDown: 1, ArrowRight: 1, ArrowUp: -1, ArrowLeft: -1 }
