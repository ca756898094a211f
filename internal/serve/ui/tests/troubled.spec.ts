import { accessible, expect, link, next, says, test, unfold } from "./common";

const [token, hostile] = ["a-token-of-the-tests", '<img src=x onerror=alert(1)>/../?a=%2F&b#"\\u202E'];

test.beforeEach(async ({ page }) => {
  await page.goto("");
  await page.getByLabel("Token").fill("wrong");
  await page.keyboard.press("Enter");
  await says(page, "rejected this token");
  await page.getByLabel("Token").fill(token);
  await page.keyboard.press("Enter");
  await says(page, "Slowest");
});

test("the token is kept nowhere", async ({ page }) => {
  expect(await page.evaluate(() => JSON.stringify([localStorage, sessionStorage, document.cookie, location]))).not.toContain(token);
  await page.reload();
  await says(page, "requires a token");
  await accessible(page);
});

test("names stay text", async ({ page }) => {
  for (const name of [hostile, "..", "__proto__"]) {
    await link(page, "Groups").click();
    await says(page, "3 of 3 groups");
    await link(page, name).click();
    await unfold(page, "Members");
    await expect(page.getByRole("table", { name: "Members" })).toContainText(name);
    await link(page, "Latest rebalance").click();
    await expect(page.getByRole("table", { name: "Moves" })).toContainText(name);
    await expect(link(page, "View trace")).toHaveAttribute("href", /^https:\/\/traces.example\/trace\/[0-9a-f]{32}$/);
    await expect(page.locator("main img")).toHaveCount(0);
  }
  await link(page, "Cluster").click();
  await expect(page.getByRole("table", { name: "Brokers" })).toContainText(hostile);
  await expect(page.locator("main img")).toHaveCount(0);
});

test("each view says whose groups it lacks", async ({ page }) => {
  for (const view of [
    "groups",
    "group?id=c",
    "topics",
    "topic?name=orders",
    'whatif?plan=[{"kind":"deleteTopic","topic":"orders"}]',
    "",
    "sidecars",
  ]) {
    await page.goto("#/nothing");
    await says(page, "Page not found");
    await page.goto(`#/${view}`);
    await says(page, /Incomplete.*broker 2/);
  }
  await says(page, /broker 2 .*missing.*check that/);
  await accessible(page);
});

test("a rebalance appears by itself, open and on top", async ({ page }) => {
  await next();
  await expect(page.locator("li.lane").first().locator(".open")).toBeVisible();
  await link(page, /^late at/).click();
  await says(page, /The rebalance is still in progress.*not finished/);
});
