// make record WHAT=screenshots
import { expect, test } from "./common";

test("frames per second while dragging", async ({ page }) => {
  await page.goto("");
  await page.locator("li.lane .mark").nth(2).hover();
  await page.mouse.down();
  for (let run = 0; run < 3; run++) {
    let done = false;
    const counted = page
      .evaluate(async () => {
        let frames = 0;
        for (const end = performance.now() + 2000; performance.now() < end; frames++) await new Promise(requestAnimationFrame);
        return frames / 2;
      })
      .finally(() => {
        done = true;
      });
    let moves = 0;
    while (!done) await page.mouse.move(700 + 200 * Math.sin(moves++ / 20), 450);
    console.log(`${await counted} frames and ${moves / 2} moves per second`);
  }
  await page.mouse.up();
  await expect(page).toHaveURL(/from=/);
});

test("time until the first screen is usable", async ({ browser }) => {
  for (const [address, ready] of [
    ["#/", ".problems li .reasons"],
    ["#/", ".track .band"],
    ["#/groups", "tbody tr"],
  ] as const) {
    const times: number[] = [];
    for (let run = 0; run < 5; run++) {
      const page = await browser.newPage();
      await page.addInitScript((ready) => {
        const look = () => requestAnimationFrame(document.querySelector(ready) ? () => performance.mark("drawn") : look);
        look();
      }, ready);
      await page.goto(address);
      const drawn = await page.waitForFunction(() => performance.getEntriesByName("drawn")[0]?.startTime);
      times.push(Math.round(Number(await drawn.jsonValue())));
      await page.waitForTimeout(2000); // the remaining requests would delay the next run
      await page.close();
    }
    console.log(`${address} ${ready}: ${times.sort((a, b) => a - b).join(", ")} ms`);
  }
});

test("frames per second while scrolling a group with 2,000 partitions", async ({ page }) => {
  await page.goto("#/group?id=checkout");
  await page.getByText("Topics and partitions").click();
  await expect(page.getByRole("table", { name: "Lag by partition" })).toBeVisible();
  for (let run = 0; run < 3; run++) {
    const rate = await page.evaluate(async () => {
      let frames = 0;
      for (const end = performance.now() + 2000; performance.now() < end; frames++) {
        scrollTo(0, (frames * 25) % document.body.scrollHeight);
        await new Promise(requestAnimationFrame);
      }
      return frames / 2;
    });
    console.log(`${rate} frames per second`);
  }
});
