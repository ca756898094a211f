import { accessible, card, expect, link, next, says, test, unfold } from "./common";

test("a change and the rebalances it triggered appear without a reload, and every view shows the lag", async ({ page }) => {
  await page.goto(process.env.TOKEN_URL ?? "");
  await expect(page.getByText("live", { exact: true })).toBeVisible();
  await expect(link(page, /^payments at/)).toBeVisible();
  await next();
  await card(page, "triggered the most").getByRole("link", { name: "orders grew from 1 to 2 partitions" }).click();
  await card(page, "Selected changes").getByRole("link", { name: "payments" }).first().click();
  await says(page, /Rebalance of payments.*PartitionRecord/);
  await link(page, "View group").click();
  await unfold(page, "Topics and partitions");
  const row = page.getByRole("table", { name: "Lag by partition" }).getByRole("row", { name: /orders-0.*payments-1/ });
  await expect(row.locator("[data-column=Lag]")).toHaveText("5");
  await accessible(page);
  await link(page, "Groups").click();
  await expect(page.locator("[data-column=Lag]")).toHaveText(["5"]);
  await link(page, "Topics").click();
  await says(page, /Consumer groups.*payments .*5 messages/);
  await link(page, "Instances").click();
  await says(page, /whole cluster.*ready/);
  await page.goto('#/whatif?plan=[{"kind":"addPartitions","topic":"orders","partitions":3}]');
  await says(page, "Rebalance cost: of 1 group, 1 will rebalance");
});
