import { Predicate, Record } from "effect"

/** Drops the options that are `undefined`, which would replace their defaults when they are spread over them. */
export const withoutUndefined = <Options extends object>(options: Options): Options =>
  Record.filter(options, Predicate.isNotUndefined) as Options
