/**
 * JSON texts whose names Node 26.10 confuses when it parses them in turn. `unique` must differ between tests, because
 * objects that an earlier test has parsed can hide the bug.
 */
export const confusableTexts = (unique: string, value: string): ReadonlyArray<string> =>
  ["\\", "\n", '"', "\u0000", "a\\", "a\t"].map((name, index) => {
    const first = `${unique} ${index < 4}`
    return `{"${first}":${value},${JSON.stringify(name)}:${value}}`
  })
