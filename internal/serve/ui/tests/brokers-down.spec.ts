import { accessible, card, expect, link, says, test } from "./common";

test("all brokers down is one critical entry and one incident", async ({ page }) => {
  await page.setViewportSize({ width: 360, height: 800 });
  await page.goto("");
  await expect(card(page, "The cluster needs attention").getByRole("listitem")).toHaveText([
    /^critical clusterAll 3 brokers have been down.*NextStart all 3 brokers.*Affected group billing/,
  ]);
  await accessible(page);
  await link(page, "cluster").click();
  await expect(page.getByRole("region", { name: "Answer" })).toHaveText([/^All 3 brokers have been down/]);
  await accessible(page);
  await page.goto("#/incidents");
  await expect(page.locator("[data-column=Subject]")).toHaveText(["cluster"]);
  await accessible(page);
  await link(page, /^brokers down/).click();
  await says(page, /cluster incident.*All 3 brokers.*What happened/);
});
