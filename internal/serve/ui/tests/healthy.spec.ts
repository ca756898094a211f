import { accessible, expect, link, says, test } from "./common";

test("a healthy cluster gets one calm line", async ({ page }) => {
  await page.goto("");
  await expect(page.locator(".calm-line")).toHaveText("no problem seenNo group or broker needs attention.View 2 risks");
  await accessible(page);
  await page.goto("#/group?id=checkout");
  await expect(page.getByRole("region", { name: "Answer" })).toContainText("checkout is keeping up: 3 members, 12 partitions");
  await says(page, /All partitions stayed below 10 s of time lag \(1\d min/);
  await expect(page.locator("main")).not.toContainText("hash");
  await accessible(page);
});

test("the manual is built in", async ({ page }) => {
  await page.goto("");
  await link(page, "Manual").click();
  await link(page, "the consumers' pods").click();
  await says(page, "How the workload is found");
  await accessible(page);
  await page.goto("#/manual?name=../go.mod");
  await says(page, "no such page");
});
