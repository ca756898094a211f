// make record WHAT=screenshots
import { answer, card, expect, link, looks, save, says, test, verdict } from "./common";

for (const [colorScheme, width] of looks) {
  test(`why was I paged, and can I restart broker 2? ${colorScheme} and ${width} wide`, async ({ page }) => {
    const keep = (name: string) => save(page, `broker-fault-${name}-${colorScheme}-${width}`);
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 844 });
    await page.goto("");
    await expect(card(page, "attention").getByRole("listitem")).toHaveText([
      /Broker 3 has been down.*clicks-2 is offline.*Affected group analytics partitions offline.*recommender partitions offline/,
    ]);
    await expect(page.locator(".cause-label")).toHaveText(/^broker 3 was fenced/);
    await keep("overview");

    await page.locator(".cause-label").click();
    await expect(card(page, "Selected changes")).toContainText(/analytics: partitions offline/);
    await keep("timeline");

    await link(page, "broker 3").click();
    await expect(answer(page)).toContainText(/^Broker 3 has been down.*Leaders0/);
    await expect(page.getByRole("img", { name: /^Disk over time.*peak \d+%/ }).locator(".gap")).not.toHaveCount(0);
    await keep("broker-3");

    await link(page, "Cluster").click();
    await expect(page.getByRole("table", { name: "Brokers" }).locator("tbody tr")).toHaveText([
      /^broker 1up127.0.0.1rack-1\d+% of .*unsafe/,
      /^broker 2up127.0.0.1rack-2\d+% of .*unsafe/,
      /^broker 3fenced.*8 out of sync0/,
    ]);
    await keep("cluster");

    await link(page, "broker 2").click();
    await expect(verdict(page)).toContainText(/^Can I restart broker 2\?unsafe\./);
    await expect(page.getByRole("img", { name: /^Disk over time/ })).toBeVisible();
    await keep("broker-2");
    if (colorScheme === "light" && width > 390) await page.screenshot({ path: "../../../docs/images/broker.png" });

    await link(page, "View all checks, and the cost").click();
    await says(page, /unsafe\..*Check again.*Rebalance cost/);
    await keep("whatif");

    await page.goto("#/topic?name=clicks");
    await expect(answer(page)).toContainText(/^clicks-2 is offline.*Size≥.*broker 3 is down/);
    await expect(page.getByRole("img", { name: /^Traffic over time.*peak [23]\d\./ })).toBeVisible();
    await expect(card(page, "Consumer groups")).toContainText("critical: partitions offline");
    await keep("topic");
  });
}
