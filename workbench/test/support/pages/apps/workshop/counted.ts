import type { Page } from "playwright-core"

/** Waits until a headline that counts nodes is final: it counts the nodes of the smallest run once that is found. */
export const counted = (page: Page): Promise<void> =>
  page
    .locator(".watch", { has: page.locator("h2", { hasText: /know|forgot/ }), hasText: "Looking for the smallest run" })
    .waitFor({ state: "detached" })
