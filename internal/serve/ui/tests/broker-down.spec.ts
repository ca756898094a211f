import { accessible, card, expect, link, says, test } from "./common";

test("a broker's outage has the group that it explains as its impact", async ({ page }) => {
  await page.goto("");
  await expect(card(page, "The cluster and 1 group need attention").getByRole("listitem")).toHaveText([
    /^critical broker 3Broker 3 has been down.*orders-0 is offline.*Impact.*Why.*NextStart broker 3.*Affected group billing partitions offline/,
    /^critical typo/,
  ]);
  await expect(page.locator(".cause-label")).toHaveText(/^broker 3 was fenced/);
  await accessible(page);
  await link(page, "billing").click();
  await link(page, "View the cause").click();
  await expect(page.getByRole("region", { name: "Answer" })).toHaveText([/^Broker 3 has been down.*Affected group billing/]);
  await expect(page).toHaveURL(/#\/broker\?id=3$/);
  await page.goto("#/topic?name=orders");
  await expect(page.getByRole("region", { name: "Answer" })).toContainText(/orders-0 is offline.*broker 3 is down/);
});

test("the group's incident is part of the broker's, unless a search selects it", async ({ page }) => {
  await page.goto("#/incidents?q=billing");
  await expect(page.locator("[data-column=Group]")).toHaveText(["billing"]);
  await page.goto("#/incidents");
  await expect(page.locator("[data-column=Subject]")).toHaveText(["broker 3"]);
  await says(page, "affecting 1 group");
  await accessible(page);
  await link(page, /^broker down/).click();
  await says(page, /broker 3 incident.*orders-0 is offline.*What happened/);
  await accessible(page);
});

test("a warning about the cluster follows a critical group", async ({ page }) => {
  await page.route("**/v1/status", async (route) => {
    const json = await (await route.fetch()).json();
    json.findings[0].severity = "warning";
    await route.fulfill({ json });
  });
  await page.goto("");
  await expect(card(page, "attention").getByRole("listitem")).toHaveText([/^critical typo/, /^warning broker 3/]);
});
