// make record WHAT=screenshots
import { says, test, views } from "./common";

test("the picture of the demo's stalled group", async ({ page }) => {
  await page.setViewportSize({ width: 1200, height: 960 });
  await page.goto(views.group[0]);
  await says(page, views.group[1]);
  await page.screenshot({ path: "../../../docs/images/group.png" });
});
