/** The package manager of the project in which this process runs. */

/** The command that runs a project's programs: `pnpm` or `yarn` if either started this process, or `npx`. */
export const runner = (): string =>
  /^(?:pnpm|yarn)(?=\/)/.exec(process.env["npm_config_user_agent"] ?? "")?.[0] ?? "npx"
