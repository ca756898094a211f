import type { Locator } from "@playwright/test";
import { accessible, card, expect, link, pointAt, says, test, unfold } from "./common";

const group = "#/group?id=billing";

async function boxOf(element: Locator) {
  const { left, right } = await element.evaluate((e) => e.getBoundingClientRect().toJSON() as DOMRect);
  return { left, right };
}

for (const [colorScheme, width] of [
  ["light", 1280],
  ["dark", 360],
] as const) {
  test(`the lag chart, ${colorScheme} and ${width} wide`, async ({ page }) => {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 800 });
    await page.goto(group);
    await expect(page.getByRole("img", { name: /^Lag over time.*peak 20,\d{3}\./ })).toBeVisible();
    await expect(page.getByRole("img", { name: /^Time lag over time.*peak 3 min/ })).toBeVisible();
    await page.getByText("Chart data").press("Enter");
    await expect(page.getByRole("table", { name: "Lag samples" })).toContainText("not known");
    await accessible(page);
  });
}

test("nothing is drawn where lag is not known", async ({ page }) => {
  await page.goto(`${group}&last=15m`);
  const plot = page.getByRole("img", { name: /^Lag over time/ });
  // Before the first sample, while the broker was unreachable, and while the sidecar did not poll.
  await expect(plot.locator(".gap")).toHaveCount(3);
  await expect(plot.locator(".value")).toHaveAttribute("d", /^(M[^M]+){3}$/);
  const gaps = await Promise.all((await plot.locator(".gap").all()).map(boxOf));
  const { left } = await boxOf(plot);
  for (const line of ((await plot.locator(".value").getAttribute("d")) ?? "").split("M").slice(1)) {
    const step = { left: left + Number.parseFloat(line), right: left + Number(line.split("H").at(-1)) };
    expect(step.right).toBeGreaterThan(step.left);
    expect(gaps.filter((gap) => gap.left + 1 < step.right && step.left + 1 < gap.right)).toEqual([]);
  }
  await page.goto(`${group}&from=1000&to=2000`);
  await expect(page.getByRole("img", { name: /^Lag over time.*not known/ }).locator(".gap")).toHaveCount(1);
});

test("rebalances and the rewind are marked, and the rewind is part of the cost", async ({ page }) => {
  await page.goto(group);
  const plot = page.getByRole("img", { name: /^Lag over time/ });
  await expect(plot.locator(".rebalance")).toHaveCount(2);
  await expect(plot.locator(".event")).toHaveAttribute("d", /^M[^M]+$/);
  await link(page, /^billing at .*rewound by at least 20000/).click();
  await expect(card(page, "Cost")).toContainText("at least 20000 messages had to be read again");
});

test("all charts share the crosshair", async ({ page }) => {
  await page.goto(group);
  const plot = page.getByRole("img", { name: /^Lag over time/ });
  await pointAt(plot, 0.95);
  await expect(page.locator(".readout")).toHaveText([/^produced [\d.]+\sconsumed [\d.]+$/, /^1,\d{3}$/, /^[23] min/]);
  const [chart, heat] = await Promise.all((await page.locator(".crosshair i").all()).map(boxOf));
  expect(heat?.left).toBeCloseTo(chart?.left ?? 0, -0.5);
  await expect(plot.locator("svg > text")).toHaveText(["0", "15,000", "30,000"]);
  await page.mouse.move(0, 0);
  await expect(page.locator(".crosshair i, .readout")).toHaveCount(0);
});

test("lag by member and by partition", async ({ page }) => {
  await page.goto(group);
  await unfold(page, "Members");
  await unfold(page, "Topics and partitions");
  await says(page, "Committed offset");
  for (const name of ["Members", "Lag by partition"]) {
    await expect(page.getByRole("table", { name }).locator("[data-column=Lag]")).toHaveText(["0", /^1,\d{3}$/]);
    await expect(page.getByRole("table", { name }).locator("[data-column=Progress]")).toHaveText(["keeping up", "stalled"]);
  }
});

test("only the route of a single group has the history", async ({ request }) => {
  expect(await (await request.get("v1/groups/billing")).text()).toContain('"history"');
  for (const route of ["groups", "summaries", "status"]) {
    const body = await (await request.get(`v1/${route}`)).text();
    expect(body, route).toContain('"ageMs"');
    expect(body, route).not.toContain('"history"');
  }
});
