import { readdirSync, readFileSync } from "node:fs";
import { accessible, card, expect, link, says, test, unfold, views } from "./common";

for (const [colorScheme, width] of [
  ["light", 1280],
  ["dark", 360],
] as const) {
  test(`each view, ${colorScheme} and ${width} wide`, async ({ page }) => {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 800 });
    for (const [address, text] of Object.values(views)) {
      await page.goto(address);
      await says(page, text);
      await accessible(page);
    }
  });
}

test("each link of views, runbooks and the dashboard leads to an answer", async ({ page }) => {
  const all = new Set<string>();
  for (const [address, text] of Object.values(views)) {
    await page.goto(address);
    await says(page, text);
    for (const href of await page.locator('a[href^="#"]').evaluateAll((list) => list.map((a) => a.getAttribute("href") ?? "")))
      all.add(href);
  }
  const runbooks = readdirSync("../../../docs/runbooks").map((name) => `docs/runbooks/${name}`);
  for (const file of [...runbooks, "charts/kraftside/files/dashboards/kraftside.json"]) {
    const found = readFileSync(`../../../${file}`, "utf8").match(/(?<=127.0.0.1:9463\/)#[^)"]+/g) ?? [];
    expect(found, file).not.toEqual([]);
    for (const href of found) all.add(href);
  }
  expect(all.size).toBeGreaterThan(40);
  for (const href of all) {
    await page.goto("#/nothing");
    await says(page, "Page not found");
    await page.goto(href);
    await page.waitForFunction(() => document.querySelector(".card") && !document.body.textContent?.includes("Loading…"));
    expect(await page.getByRole("alert").allTextContents(), href).toEqual([]);
  }
});

test("three questions of a newcomer", async ({ page }) => {
  await page.goto("");
  await expect(card(page, "triggered the most").getByRole("row").nth(1).getByRole("cell")).toHaveText([
    "18:59:57",
    /broker 2 moved from rack-2 to rack-9/,
    "5",
    "5",
  ]);
  await page.locator(".card", { hasText: "Expected rebalances" }).getByRole("link", { name: "mailer" }).click();
  await unfold(page, "Why the metadata hash is stale");
  await says(page, "Metadata change at that time: broker 1 in rack-1 was unregistered");
  await page.goBack();
  await card(page, "Slowest").getByRole("link").first().click();
  await says(page, "slowest payments-2 finished after 5.7 s, which includes waiting for payments-1 to revoke orders 1-2");
});

test("the poison pill shows in the lag chart, and in the lag of one partition", async ({ page }) => {
  await page.goto("");
  await card(page, "attention").getByRole("link", { name: "mailer" }).click();
  await expect(page.getByRole("img", { name: /^Time lag over time.*peak 8 min/ }).locator(".rebalance")).toHaveCount(2);
  await expect(page.getByRole("img", { name: "customers-0: the time lag reached 5 min" })).toBeVisible();
  await expect(page.getByRole("img", { name: "customers-1: no time lag of 10 s was measured" })).toBeVisible();
  await unfold(page, "Topics and partitions");
  await expect(page.getByRole("table", { name: "Lag by partition" }).locator("[data-column=Progress]")).toHaveText([
    "stalled",
    "keeping up",
  ]);
  await unfold(page, "Evidence");
  await says(page, /cannot tella poison pill/);
  await unfold(page, "Inspect pods or a client log");
  await says(page, "kraftside explain mailer --pods");
  await accessible(page);
});

test("pointing, dragging and zones", async ({ page }) => {
  await page.goto("");
  await says(page, "has a stale hash");
  await says(page, "under-replicated");
  await link(page, /18:59:57 .*broker 2 moved from rack-2 to rack-9/).hover();
  await expect(page.locator(".links")).toHaveAttribute("d", /^(M[^M]+){5,}$/);
  await link(page, /^mailer at 19:00:02/).hover();
  await expect(page.getByRole("tooltip")).toContainText(/mailer rebalanced .*19:00 UTC\+01:00.*racks of topic customers/);
  await page.mouse.down();
  await page.mouse.move(1150, 700, { steps: 5 }); // a mostly vertical drag scrolls instead
  await page.mouse.up();
  await expect(page).toHaveURL(/#\/\?from=\d+&to=\d+$/);
  await page.getByRole("button", { name: "UTC" }).click();
  await link(page, "Now").click();
  await says(page, "to now");
  await link(page, /^mailer at 18:00:02/).click();
  await says(page, /18:00 UTC.*RegisterBrokerRecord · metadata offset 699/);
});

test("the keyboard alone", async ({ page }) => {
  const tabTo = async (label: RegExp) => {
    for (let n = 0; !label.test(await page.evaluate(() => document.activeElement?.ariaLabel ?? "")); n++) {
      expect(n).toBeLessThan(100);
      await page.keyboard.press("Tab");
    }
  };
  await page.goto("");
  await says(page, "has a stale hash");
  await tabTo(/over time/);
  await page.keyboard.press("+");
  await expect(page).toHaveURL(/from=/);
  await tabTo(/^payments at 19:01:42/);
  await expect(page.getByRole("tooltip")).toContainText("was unregistered");
  await page.keyboard.press("Enter");
  await says(page, "Triggered when the coordinator moved");
  await expect(page.locator("main")).toBeFocused();
});

test("filters are in the address", async ({ page }) => {
  await page.goto("#/groups");
  await page.getByLabel("Find a group").fill("stale MAIL");
  await says(page, "1 of 6 groups");
  await page.reload();
  await says(page, /1 of 6 groups.*mailer/);
  await page.goto("#/groups?verdict=stale&trend=keeps+up");
  await says(page, /1 of 6 groups.*loyalty/);
  await link(page, "Remove the filter trend: keeps up").click();
  await says(page, "2 of 6 groups");
  await page.goto("#/topics?q=-EU");
  await expect(page.locator("tbody tr")).toHaveText([/^orders-eu.*archive/]);
});

test("a plan is a link", async ({ page }) => {
  const upload = (text: string) =>
    page
      .getByLabel("drop a kafka-reassign-partitions JSON")
      .setInputFiles({ name: "plan.json", mimeType: "application/json", buffer: Buffer.from(`\ufeff${text}`, "utf16le") });
  await page.goto("#/whatif");
  await upload('{\r\n"partitions":[,]}');
  await expect(page.getByRole("alert")).toContainText("line 2, column 15");
  await page.getByRole("button", { name: "Remove" }).click();
  await expect(page.getByRole("alert")).toHaveCount(0);
  await upload(`{"version":1,${" ".repeat(5000)}"partitions":[{"topic":"returns","partition":0,"replicas":[3]}]}`);
  await says(page, /payments consumer.*will rebalance/);
  await expect(page.locator("[name=broker]")).toHaveValue("2");
  await page.getByRole("button", { name: "Add to plan" }).click();
  await says(page, "Restart a broker: broker 2");
  await page.reload();
  await says(page, /Reassign partitions.*Restart a broker.*will be offline/);
  expect(page.url().length).toBeLessThan(500);
  await page.goto(page.url().slice(0, -30));
  await expect(page.getByRole("alert")).toContainText("truncated");
});
