// Has the race of counts-without-lock.mjs, in a program on the library.
// `glomers test 2 --node-count 5 --strict --rate 100 --time-limit 5 --search pct --seed 1` finds duplicated.
import { NodeRuntime } from "../../../../../src/index.ts"
import { countsWithoutLock } from "../../../support/search/countsWithoutLock.ts"

NodeRuntime.runMain(countsWithoutLock())
