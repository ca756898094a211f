// make record WHAT=screenshots
import { accessible, expect, test, views } from "./common";

const cluster = process.env.GALLERY ?? "";
const [group, topic] = cluster === "demo" ? ["mailer", "orders"] : ["checkout", "payments"];

for (const colorScheme of ["light", "dark"] as const) {
  for (const [width, height] of [
    [1280, 800],
    [390, 844],
  ] as const) {
    test(`every page, ${colorScheme} and ${width} wide`, async ({ page, request }) => {
      test.slow();
      const { incidents } = await (await request.get(`v1/incidents?group=${group}`)).json();
      const pages = {
        ...Object.fromEntries(Object.entries(views).map(([name, [address]]) => [name, address])),
        ...(cluster !== "demo" && { rebalance: `#/rebalance?group=${group}`, whatif: "#/whatif" }),
        group: `#/group?id=${group}`,
        topic: `#/topic?name=${topic}`,
        incident: incidents.length ? `#/incident?group=${group}&id=${incidents[0].id}` : "#/incidents",
      };
      await page.emulateMedia({ colorScheme });
      await page.setViewportSize({ width, height });
      for (const [name, address] of Object.entries(pages)) {
        await page.goto("#/nothing");
        await page.goto(address);
        await expect(page.locator(".card").first()).toBeVisible();
        await page.waitForTimeout(cluster === "large" ? 1500 : 400); // the parts of a page load independently
        await expect(page.locator("main")).not.toContainText("Loading");
        const clip = { x: 0, y: 0, width, height: 1700 };
        await page.screenshot({ path: `../../../bin/gallery/${cluster}-${name}-${colorScheme}-${width}.png`, fullPage: true, clip });
        await accessible(page);
      }
    });
  }
}
