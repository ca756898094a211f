// make live SUITE=browser-disk
import { answer, expect, link, looks, save, says, test } from "./common";

for (const [colorScheme, width] of looks) {
  test(`which broker is slow, and why? ${colorScheme} and ${width} wide`, async ({ page }) => {
    const keep = (name: string) => save(page, `slow-disk-${name}-${colorScheme}-${width}`);
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 844 });
    await page.goto("");
    await says(page, /for broker 2.*its disk is slow/);
    await keep("overview");
    await link(page, "broker 2").click();
    await expect(page.locator(".signals .stands-out", { hasText: "Disk latency" })).toContainText(/usually.*other brokers/);
    await says(page, "Can I restart");
    await keep("broker");
    await link(page, "View the incident").click();
    await expect(page.locator(".story")).toContainText("disk latency");
    await keep("incident");
    await page.goto("#/topic?name=orders");
    await expect(answer(page)).toContainText("Write delay");
    await says(page, "at least 1 producer ID");
    await expect(link(page, "View the cause: broker 2")).toBeVisible();
    await keep("topic");
    await link(page, "Risks").click();
    await says(page, "only 1 voter");
    await keep("risks");
  });
}
