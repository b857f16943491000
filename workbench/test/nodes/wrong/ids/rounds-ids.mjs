#!/usr/bin/env node
// The 64-bit ids are all different, but pass through a double on their way out, as in the Reply of Maelstrom's Go library.
// `glomers test 2 --rate 20 --time-limit 1` finds duplicated.
import { me, serve } from "../serve.mjs"
let count = 0n
serve({ generate: () => ({ id: Number((1n << 62n) + (BigInt(me.ids.indexOf(me.id)) << 32n) + count++) }) })
