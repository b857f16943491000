/** The package manager of the project in which this process runs. */

/** The word that runs a program of the project's packages: `pnpm` or `yarn` if one of them started this, or `npx`. */
export const runner = (): string =>
  /^(?:pnpm|yarn)(?=\/)/.exec(process.env["npm_config_user_agent"] ?? "")?.[0] ?? "npx"
