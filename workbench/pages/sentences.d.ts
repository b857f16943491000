/**
 * Removes the methods of a string from the message of an anomaly, so code has to read facts from the finding. This
 * applies to all sources of the workbench, through the `tsconfig.json` in this folder. Tests and users of the package
 * see a string. See `checkers/Verdict.ts`.
 */
declare var sentencesAreOpaque: true
