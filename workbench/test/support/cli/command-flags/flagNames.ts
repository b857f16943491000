import { Param } from "effect/cli"

/** The parameters of a command, some of which are in groups. */
interface Parameters {
  readonly [name: string]: Param.Any | { readonly [name: string]: Param.Any }
}

/** The flags among a command's parameters, without the transformations of their values. */
export const declaredFlags = (parameters: Parameters) =>
  Object.values(parameters)
    .flatMap((parameter): ReadonlyArray<Param.Any> =>
      Param.isParam(parameter) ? [parameter] : Object.values(parameter)
    )
    .map(single)
    .filter(({ kind }) => kind === "flag")

/** Their names with their dashes, short ones too. */
export const flagNames = (parameters: Parameters): ReadonlyArray<string> =>
  declaredFlags(parameters).flatMap(({ aliases, name }) => [`--${name}`].concat(aliases.map((alias) => `-${alias}`)))

const single = (parameter: Param.Any): Param.Single<Param.ParamKind, unknown> => {
  const inner = parameter as Param.Any & { readonly param?: Param.Any }
  return inner.param === undefined ? (inner as never) : single(inner.param)
}
