import type { Page } from "@playwright/test";
import { accessible, expect, next, says, test } from "./common";

const whatif = 'whatif?plan=[{"kind":"deleteTopic","topic":"orders"}]';

/** Opens each view, waits for its text, and checks that it has the banner and none of the claims. */
async function visit(page: Page, state: string, banner: string, claims: RegExp, views: Record<string, string>) {
  for (const [view, text] of Object.entries(views)) {
    await page.goto("#/nothing");
    await says(page, "Page not found");
    await page.goto(`#/${view}`);
    await says(page, text);
    await expect(page.getByRole("alert").first()).toContainText(banner);
    await expect(page.locator("main")).not.toContainText(claims);
    await accessible(page);
    if (process.env.PICTURES) await page.screenshot({ path: `${process.env.PICTURES}/${state}-${view.split("?")[0]}.png` });
  }
}

test("no view makes claims without current data", async ({ page }) => {
  const claims = /does not exist|no coordinator|0 brokers|coordinator: broker|\bmatch\b|will rebalance|No group or broker|None\./;
  await visit(page, "unknown", "The cluster metadata is not known yet", claims, {
    "": "None known",
    groups: "not known",
    "group?id=billing": "coordinator not known yet",
    topics: "requires the cluster metadata",
    "topic?name=orders": "records behind",
    [whatif]: "requires the cluster metadata",
    cluster: "health is not known",
    sidecars: "not ready",
  });
  await next();
  await visit(
    page,
    "outdated",
    "Not current: this is the last known state",
    /does not exist|stable again|is healthy|No problem was found|0 records behind|No group or broker/,
    {
      "": "None known",
      groups: "Stable (last known)",
      "group?id=billing": "Stable (last known)",
      topics: "orders",
      "topic?name=absent": "cannot determine whether",
      [whatif]: "Rebalance cost: of 1 known group",
      cluster: "broker 2up (last known)–nonenot known 0 0unknown",
      sidecars: "not known to be current",
    },
  );
});
