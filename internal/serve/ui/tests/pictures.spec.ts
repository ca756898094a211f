// make record WHAT=screenshots
import { link, says, test, views } from "./common";

test("the pictures of the manual", async ({ page }) => {
  for (const name of ["timeline", "rebalance", "groups", "whatif", "sidecars"] as const) {
    await page.setViewportSize({ width: 1200, height: name === "timeline" ? 960 : 420 });
    await page.goto(views[name][0]);
    await says(page, views[name][1]);
    await page.screenshot({ path: `../../../docs/images/${name}.png`, fullPage: name !== "timeline" });
  }
});

test("weight, and time until the bars are drawn", async ({ browser }) => {
  for (let run = 0; run < 5; run++) {
    const page = await browser.newPage();
    await page.addInitScript(() => {
      const look = () => requestAnimationFrame(document.querySelector(".track .bar") ? () => performance.mark("drawn") : look);
      look();
    });
    await page.goto("");
    await link(page, /^mailer at/).waitFor();
    const drawn = await page.waitForFunction(() => performance.getEntriesByName("drawn")[0]?.startTime);
    const bytes = await page.evaluate(() =>
      performance
        .getEntries()
        .reduce((sum, e) => sum + (e instanceof PerformanceResourceTiming && !e.name.includes("/v1/") ? e.encodedBodySize : 0), 0),
    );
    console.log(`${bytes} bytes, drawn after ${Math.round(Number(await drawn.jsonValue()))} ms`);
    await page.close();
  }
});
