import { accessible, card, expect, link, next, says, test } from "./common";

test("a change and what it set off appear without a reload, and lag is where one looks", async ({ page }) => {
  await page.goto("");
  await expect(page.getByText("live", { exact: true })).toBeVisible();
  await expect(link(page, /^payments at/)).toBeVisible();
  await next();
  await card(page, "set off most").getByRole("link", { name: "orders has 2 partitions" }).click();
  await card(page, "Chosen changes").getByRole("link", { name: "payments" }).first().click();
  await says(page, /Rebalance of payments.*PartitionRecord/);
  await link(page, "The group").click();
  await expect(card(page, "Lag by partition")).toContainText(/orders 0payments-1.*5 messages/);
  await accessible(page);
  await link(page, "Groups").click();
  await says(page, /1 of 1 group.*5 messages/);
  await link(page, "Topics").click();
  await says(page, /Read by.*payments .*5 messages/);
  await link(page, "Sidecars").click();
  await says(page, /whole cluster.*ready/);
  await page.goto('#/whatif?plan=[{"kind":"addPartitions","topic":"orders","partitions":3}]');
  await says(page, "Of 1 group, 1 will rebalance");
});
