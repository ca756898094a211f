import { card, expect, link, says, test } from "./common";

test("of 10,000 lanes only those in sight are drawn, the critical ones first", async ({ page }) => {
  await page.goto("");
  await expect(card(page, "200 groups need attention").getByRole("listitem")).toHaveText([
    /checkout/,
    /group-0000.*150 groups have stalled/,
    /group-0003.*Same diagnosis: +group-0007/,
  ]);
  const lanes = page.locator("li.lane");
  await expect(lanes.first()).toHaveAttribute("aria-setsize", "10000");
  await expect(lanes.first()).toContainText("critical: stalled");
  await page.locator(".chart").evaluate((chart) => chart.scrollTo(0, chart.scrollHeight));
  await expect(link(page, /^group-9998 at/)).toBeAttached();
  expect(await lanes.count()).toBeLessThan(30);
  await page.getByLabel("Find a group").fill("-4711");
  await expect(lanes).toHaveText([/^group-4711/]);
  await link(page, "Groups").click();
  await says(page, "10,000 of 10,000 groups");
});

test("the heat map of 2,000 partitions points to one broker", async ({ page }) => {
  await page.goto("#/group?id=checkout");
  const heat = card(page, "Time lag by partition");
  await says(page, "checkout has been stalled on 667 partitions of payments for");
  await expect(heat.getByRole("listitem")).toHaveText([
    "broker 2 667 of 667 lagged",
    "broker 1 0 of 667 lagged",
    "broker 3 0 of 666 lagged",
  ]);
  await heat.getByRole("button", { name: "By current owner" }).click();
  await expect(heat.getByRole("listitem").last()).toContainText("24 other owners");
});
