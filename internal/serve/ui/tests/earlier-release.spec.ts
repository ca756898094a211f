import { card, expect, link, says, test } from "./common";

test("a sidecar that does not diagnose the cluster does not look healthy", async ({ page }) => {
  await page.goto("");
  await expect(card(page, "The cluster needs attention").getByRole("listitem")).toHaveText([/^critical broker 3.*orders-0 is offline/]);
  await link(page, "broker 3").click();
  await expect(page.getByRole("region", { name: "Answer" })).toHaveText([/^Broker 3.*orders-0 is offline/]);
  await page.goto("#/topic?name=orders");
  await says(page, "Replicas by rack");
  await expect(page.getByRole("alert")).toHaveCount(0);
});
