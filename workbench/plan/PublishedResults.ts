/** Published results: the figures of other solutions under real Maelstrom, as their authors report them. */

/** Server messages per operation, and stable latency in milliseconds. */
export interface PublishedResult {
  readonly design: string
  readonly author: string
  readonly messagesPerOperation: number
  readonly medianMillis: number
  readonly maximumMillis: number
}

/** From the READMEs and posts that docs/published-designs.md links. */
const efficientBroadcast: ReadonlyArray<PublishedResult> = [
  result("tree10, 50 ms", "tirasundaraa", 7.75, 333, 533),
  result("direct", "fersilva16", 11.79, 84, 105),
  result("tree5", "geekNero", 13.25, 175, 208),
  result("primary", "dstdfx", 14.73, 78, 102),
  result("hub", "maszlasz", 22, 170, 220),
  result("all to all, 500 ms", "Madhav Shekhar", 23, 300, 500),
  result("hub", "teivah", 23.38, 181, 207),
  result("tree4", "emilioziniades", 23.72, 377, 522),
  result("hub", "notzree", 24, 175, 208),
  result("tree", "DeamonDev", 25.22, 379, 498),
  result("hub, 500 ms", "teivah", 1.92, 764, 1087),
  result("hub, 500 ms", "notzree", 2, 462, 1037),
  result("tree, batches", "DeamonDev", 3.39, 738, 993),
  result("direct, 1.5 s", "fersilva16", 4.73, 791, 1584),
  result("queues", "neowsl", 8.3, 918, 1503),
  result("hub, 100 ms", "maszlasz", 8.5, 250, 390),
  result("tree4, 1 s", "emilioziniades", 12.77, 853, 1411),
  result("all to all, 1 s", "Madhav Shekhar", 13, 564, 1077)
]

/** By the id of the challenge whose official setting they were measured at. */
export const publishedResults: { readonly [challenge: string]: ReadonlyArray<PublishedResult> } = {
  "3d": efficientBroadcast,
  "3e": efficientBroadcast
}

function result(
  design: string,
  author: string,
  messagesPerOperation: number,
  medianMillis: number,
  maximumMillis: number
): PublishedResult {
  return { design, author, messagesPerOperation, medianMillis, maximumMillis }
}
