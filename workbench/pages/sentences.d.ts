/**
 * Takes the methods of a string from the message of an anomaly, in pages and in all of the engine and the runner that
 * they import. Code that needs a fact has to read it from the finding. See `engine/checkers/Verdict.ts`.
 */
declare var sentencesAreOpaque: true
