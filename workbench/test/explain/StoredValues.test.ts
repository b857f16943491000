import { assert, it } from "@effect/vitest"
import { confusableTexts } from "../../../test/support/protocol/confusableTexts.ts"
import { fromJsonText } from "../../explain/StoredValues.ts"

it("a stored JSON text has its field names with escapes as they were written", () => {
  const texts = confusableTexts("stored value", "1")
  assert.deepStrictEqual(
    texts.map((text) => JSON.stringify(fromJsonText(text))),
    texts
  )
})
