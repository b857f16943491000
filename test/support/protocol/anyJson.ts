import { Arbitrary, Schema } from "effect"

/** Any JSON value, including -0, which becomes 0 in a round trip through text. */
export const anyJson: Arbitrary.Arbitrary<Schema.Json> = Arbitrary.schema(Schema.Json)
