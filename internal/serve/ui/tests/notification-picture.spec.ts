// make record WHAT=screenshots
// This page is Alertmanager's, so the checks that common.ts makes of the web UI do not apply.
import { expect, test } from "@playwright/test";

test("the picture of a crashed broker's alert in Alertmanager", async ({ page }) => {
  await page.setViewportSize({ width: 1000, height: 800 });
  await page.goto("");
  await page.getByRole("button", { name: "Expand all groups" }).click();
  const alert = page.locator(".list-group-item");
  await expect(alert).toHaveCount(1);
  await alert.getByRole("button", { name: "Info" }).click();
  await expect(alert).toContainText(/Broker 3 has been down.*clicks-2 is offline/);
  await page.mouse.move(0, 0);
  await alert.screenshot({ path: "../../../docs/images/notification.png" });
});
