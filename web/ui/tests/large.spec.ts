import { expect, link, says, test } from "./common";

test("of 10,000 lanes only those in sight are drawn", async ({ page }) => {
  await page.goto("");
  const lanes = page.locator("li.lane");
  await expect(lanes.first()).toHaveAttribute("aria-setsize", "10000");
  await page.locator(".chart").evaluate((chart) => chart.scrollTo(0, chart.scrollHeight));
  await expect(link(page, /^group-9999 at/)).toBeInViewport();
  expect(await lanes.count()).toBeLessThan(30);
  await page.getByLabel("Find a group").fill("-4711");
  await expect(lanes).toHaveText([/^group-4711/]);
  await link(page, "Groups").click();
  await says(page, "10,000 of 10,000 groups");
});
