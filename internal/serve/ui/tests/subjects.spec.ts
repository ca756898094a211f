import { accessible, answer, card, expect, link, looks, pointAt, says, test, verdict } from "./common";

for (const [colorScheme, width] of looks) {
  test(`the pages of a broker, a topic and the cluster, ${colorScheme} and ${width} wide`, async ({ page }) => {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 844 });
    await page.goto("#/cluster");
    const rows = page.getByRole("table", { name: "Brokers" }).locator("tbody tr");
    await expect(rows).toHaveText([
      /^broker 1upkafka-1.example.comzone-190% of 100.0 GiB full at about [-\d :]+2 1unsafe/,
      /^broker 2upkafka-2.example.comzone-2not known 1 1(safe|unsafe|unknown)/,
    ]);
    await expect(page.getByRole("columnheader", { name: "Rack" })).toHaveCount(width > 390 ? 1 : 0);
    expect((await rows.last().boundingBox())?.height).toBeLessThan(200);
    await accessible(page);

    await link(page, "broker 1").click();
    await expect(answer(page)).toContainText(/Broker 1.*full.*Leaders1Replicas2Disk used90%/);
    await expect(verdict(page)).toContainText(/^Can I restart broker 1\?unsafe\./);
    await expect(page.getByRole("img", { name: /^Disk over time.*peak 90%/ })).toBeVisible();
    await expect(card(page, "Log directories")).toContainText(/\/var\/lib\/kafka 90%10.0 GiB100.0 GiBfull at about/);
    await accessible(page);

    await link(page, "View all checks, and the cost").click();
    await says(page, /unsafe\..*NextFirst add a replica.*Unsure.*Limits.*Check again.*Rebalance cost: of 1 group/);
    await accessible(page);

    await page.goto("#/topic?name=orders&last=6h");
    await expect(answer(page)).toContainText(/orders.*Messages\/s10Usual now≥ (9\d|10\d)/);
    await expect(page.locator(".plot .label")).toContainText(/hourly range.*usual low.*produced/);
    await expect(card(page, "Consumer groups")).toContainText("billing");
    await accessible(page);
    if (process.env.SCREENSHOT && colorScheme === "dark" && width > 390) await page.screenshot({ path: "../../../docs/images/topic.png" });
  });
}

test("the traffic is shown against its normal", async ({ page }) => {
  await page.goto("#/topic?name=orders&last=1h");
  const plot = page.getByRole("img", { name: /^Traffic over time/ });
  await pointAt(plot, 0.3);
  await expect(plot.locator(".readout")).toHaveText(/^hourly range 9\.9 to 103\susual low 103\sproduced 103$/);
  await pointAt(plot, 0.85);
  await expect(plot.locator(".readout")).toHaveText(/usual low 103\sproduced 9\.9$/);
});

test("no history is drawn where the server has none", async ({ page }) => {
  await page.goto("#/broker?id=1&last=24h");
  const plot = page.getByRole("img", { name: /^Disk over time/ });
  await pointAt(plot, 0.5);
  await expect(plot.locator(".readout")).toHaveText("not measured");
  await pointAt(plot, 0.85);
  await expect(plot.locator(".readout")).toHaveText("50%");

  await page.goto("#/broker?id=2");
  await says(page, /Disk usednot known.*Metadata.*There is no recent reading/);
  await expect(plot).toHaveCount(0);
  await page.goto("#/broker?id=7");
  await expect(page.getByRole("alert")).toContainText("broker 7 is not registered");
});

test("a verdict is withdrawn when it cannot be renewed", async ({ page }) => {
  await page.goto("#/broker?id=1");
  await expect(verdict(page)).toContainText("unsafe.");
  await page.route("**/v1/whatif*", (route) => route.abort());
  await expect(verdict(page)).toContainText("unknown. kraftside is not responding.");
});

test("kraftside's own problem is not presented as an outage", async ({ page }) => {
  await page.route("**/v1/status", async (route) => {
    const notCurrent = [{ what: "authentication failed", do: "fix it", broker: 1, log: "offsets", state: "outdated", ownProblem: true }];
    await route.fulfill({ json: { ...(await (await route.fetch()).json()), notCurrent } });
  });
  await page.goto("#/groups");
  await expect(page.getByRole("alert")).toContainText(/authentication failed.*kraftside's own problem/);
});
