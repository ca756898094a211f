import { answer, button, card, expect, link, looks, save, says, test } from "./common";

for (const [colorScheme, width] of [looks[0], looks[3]]) {
  test(`50 brokers, 5,000 long names and a missing sidecar, ${colorScheme} and ${width} wide`, async ({ page }) => {
    const keep = (name: string) => save(page, `fleet-${name}-${colorScheme}-${width}`);
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 844 });
    await page.goto("#/groups");
    await says(page, /Incomplete.*broker 3.*5,000 of 5,000 groups/);
    await keep("groups");
    await link(page, "Instances").click();
    await expect(page.locator("tbody tr", { hasText: "missing" })).toHaveText([/^broker 3 /]);
    await link(page, "Cluster").click();
    await expect(page.getByRole("table", { name: "Brokers" }).locator("tbody tr")).toHaveCount(50);
    await keep("cluster");
    await link(page, "broker 37").click();
    await expect(page.locator(".signals li")).toHaveText([
      /^Disk latency400 ms high since.*usually 2 ms · other brokers [1-5] ms/,
      /^Connections\d+ usually/,
    ]);
    await keep("broker");
    await link(page, "Risks").click();
    await says(page, /Incomplete.*broker 3/);
    await keep("risks");
    await page.goto("#/?q=4711");
    await expect(page.locator("li.lane")).toHaveText([/-4711/]);
    await expect(link(page, /-4711 at .*member joined/)).toBeVisible();
    await keep("overview");
  });
}

test("a topic shows the offsets that it has lost", async ({ page }) => {
  await page.goto("#/topic?name=orders");
  await expect(answer(page)).toBeVisible();
  await expect(card(page, "Lost offsets").locator("tbody td")).toHaveText(["orders-0", "1200 to 1249", "broker 5", "0"]);
});

test("Back restores a list's order, length and position", async ({ page }) => {
  await page.goto("#/groups");
  await says(page, "5,000 of 5,000 groups");
  for (let n = 0; n < 2; n++) await button(page, "Sort by Group").click();
  await page.getByRole("button", { name: "Show more" }).click();
  const row = page.locator("tbody tr").nth(150);
  await row.scrollIntoViewIfNeeded();
  const [name, position] = [await row.getByRole("link").innerText(), await page.evaluate(() => scrollY)];
  await row.getByRole("link").click();
  await says(page, "Kafka state");
  expect(await page.evaluate(() => scrollY)).toBe(0);
  await page.goBack();
  await expect(row.getByRole("link")).toHaveText(name);
  await expect.poll(() => page.evaluate(() => scrollY)).toBe(position);
});
