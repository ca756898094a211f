import { accessible, expect, link, says, test, unfold } from "./common";

test("a group's view shows a stall that has just ended", async ({ page }) => {
  await page.goto("");
  const lane = page.locator("li.lane").first();
  await expect(lane).toContainText("billingwas critical: stalled");
  await accessible(page);
  await lane.getByRole("link", { name: "billing", exact: true }).click();
  await expect(page.getByRole("region", { name: "Answer" })).toContainText(/it was stalled during an incident of 7 min. That ended at/i);
  await unfold(page, "Incidents");
  const incidents = page.getByRole("table", { name: "Incidents" });
  await expect(incidents.locator("[data-column=Duration]")).toHaveText(["7 min", "10 min"]);
  await expect(incidents.locator('[data-column="Peak affected lag"]').first()).toHaveText("4,200");
  await accessible(page);
  await link(page, "stalled").click();
  await unfold(page, "Diagnoses over time");
  await says(page, "billing has no consumers");
});

test("the list of all incidents is sorted by severity, includes a removed group, and can be filtered", async ({ page }) => {
  await page.goto("");
  await link(page, "Incidents").click();
  await expect(page.locator("[data-column=Outcome]")).toHaveText(["recovered", "not observed", "recovered"]);
  await expect(page.locator("[data-column=Severity]")).toHaveText([/^critical/, /^critical/, /^warning/]);
  await says(page, "<img src=x onerror=alert(1)>");
  await accessible(page);
  await page.setViewportSize({ width: 360, height: 740 });
  await accessible(page);
  await page.getByRole("button", { name: "Critical only" }).click();
  await expect(page.locator("[data-column=Group]")).toHaveCount(2);
  await link(page, "12h").click();
  await page.getByRole("searchbox").fill("IMG stalled");
  await expect(page.locator("[data-column=Group]")).toHaveCount(1);
  await link(page, /<img src=x/).click();
  await expect(page.getByRole("table", { name: "Incidents" })).toContainText("not observed");
});

test("a span of the timeline leads to its incident, whose report can be copied", async ({ page, context, request }) => {
  await context.grantPermissions(["clipboard-read", "clipboard-write"]);
  await page.goto("");
  await link(page, "billing: stalled").click();
  await says(page, /billing was stalled.*Finding at the time.*billing is stuck at offset 1200/);
  await page.screenshot({ path: "../../../bin/gallery/ended-incident.png" });
  await page.getByRole("button", { name: "UTC" }).click(); // the API's report uses UTC
  await page.getByRole("button", { name: "Copy report" }).click();
  await says(page, "Copied");
  const { markdown } = await (await request.get("v1/report?group=billing&incident=8")).json();
  expect(await page.evaluate(() => navigator.clipboard.readText())).toBe(markdown);
  await accessible(page);
});

test("an incident that has ended does not ask for a repair", async ({ page }) => {
  await page.goto("");
  await link(page, "billing: stalled").click();
  await says(page, "Step suggested at the time");
});

test("durations sort by their length", async ({ page }) => {
  await page.goto("#/incidents");
  await page.getByRole("button", { name: "Sort by Duration" }).dblclick();
  await expect(page.locator("[data-column=Duration]")).toHaveText(["≥ 10 min", "10 min", "7 min"]);
});
