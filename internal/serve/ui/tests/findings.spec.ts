import { accessible, card, expect, link, says, test, unfold } from "./common";

test("the start page lists the groups that need attention, most severe first", async ({ page }) => {
  await page.goto("");
  const attention = card(page, "2 groups need attention");
  await expect(attention.getByRole("listitem")).toHaveText([
    /critical typo.*ordres does not exist.*NextCreate the topic/,
    /warning replay.*rewound by at least 800/,
  ]);
  await accessible(page);
  await attention.getByRole("link", { name: "typo" }).click();
  await says(page, "NextCreate the topic");
  await unfold(page, "Evidence");
  await says(page, "not checked: consumer lag");
  await accessible(page);
});

test("a rewind appears in the timeline, although its group never rebalanced", async ({ page }) => {
  await page.goto("");
  const mark = link(page, /offsets of replay were rewound by at least 800/);
  await mark.hover();
  await expect(page.getByRole("tooltip")).toContainText("rewound by at least 800 messages");
  await mark.click();
  await unfold(page, "Offset events");
  await expect(page.getByRole("table", { name: "Offset events" })).toContainText("orders-0 went from 900 to 100");
  await accessible(page);
});

test("the list of groups names each group's problem", async ({ page }) => {
  await page.goto("#/groups");
  await expect(page.locator("[data-column=Group]")).toHaveText(["typo", "replay", "billing"]);
  await expect(page.locator("tbody .bad, tbody .warn, tbody .good")).toHaveText(["critical: topic missing", "warning: offsets rewound"]);
  await page.getByRole("button", { name: "Sort by Group" }).click();
  await expect(page.locator("[data-column=Group]")).toHaveText(["billing", "replay", "typo"]);
  await page.getByRole("searchbox").fill("team=");
  await expect(page.locator("[data-column=Group]")).toHaveText(["billing", "typo"]);
  await page.getByRole("searchbox").fill("ordres");
  await expect(page.locator("[data-column=Group]")).toHaveText(["typo"]);
  await accessible(page);
});

test("a label leads to the groups that have it", async ({ page }) => {
  await page.goto("#/group?id=billing");
  await says(page, "lag objective: 5 min");
  await says(page, "No problem was found in billing");
  await accessible(page);
  await link(page, "team=<b>shop</b>").click();
  await expect(page.locator("[data-column=Group]")).toHaveText(["typo", "billing"]);
});

test("the rebalance page describes the latest rebalance unless the link names another", async ({ page }) => {
  await page.goto("#/rebalance?group=billing");
  await expect(page.locator(".sentence")).toHaveText(/^billing rebalanced at/);
});
