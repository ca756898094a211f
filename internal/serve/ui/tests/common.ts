import AxeBuilder from "@axe-core/playwright";
import { test as base, expect, type Locator, type Page } from "@playwright/test";

export { expect };

/** Also fails if the page throws, violates its content security policy, or requests anything outside its own path. */
export const test = base.extend({
  page: async ({ page, baseURL }, use) => {
    const wrong: string[] = [];
    page.on("pageerror", (error) => wrong.push(error.message));
    page.on("console", (m) => /Content Security|Trusted/.test(m.text()) && wrong.push(m.text()));
    page.on("request", (r) => r.url().startsWith(String(baseURL)) || wrong.push(r.url()));
    await use(page);
    expect(wrong).toEqual([]);
  },
});

export const next = () => fetch(process.env.NEXT_URL ?? "");
export const link = (page: Page, name: string | RegExp) => page.getByRole("link", { name, exact: true }).first();
export const card = (page: Page, name: string) => page.locator(".card", { has: page.getByRole("heading", { name }) });
export const says = (page: Page, text: string | RegExp) => expect(page.locator("main")).toContainText(text);

export const answer = (page: Page) => page.getByRole("region", { name: "Answer" });
export const verdict = (page: Page) => page.getByRole("region", { name: "Verdict" });

/** Both themes at both widths. */
export const looks = [
  ["light", 1280],
  ["dark", 1280],
  ["light", 390],
  ["dark", 390],
] as const;

/** Moves the mouse to a fraction of an element's width. */
export async function pointAt(element: Locator, part: number) {
  await element.hover({ position: { x: part * ((await element.boundingBox())?.width ?? 0), y: 5 } });
}

export const unfold = (page: Page, name: string | RegExp) => page.locator("summary", { hasText: name }).click();

/** Checks that axe finds no accessibility violations, and that nothing overflows the viewport horizontally. */
export async function accessible(page: Page) {
  const { violations } = await new AxeBuilder({ page }).options({ preload: false }).setLegacyMode().analyze();
  expect(violations.flatMap((v) => v.nodes.map((n) => `${page.url()} ${v.id} ${n.html} ${n.failureSummary}`))).toEqual([]);
  expect(await page.evaluate(() => document.documentElement.scrollWidth - innerWidth), page.url()).toBeLessThanOrEqual(0);
}

/** The views of the six recorded groups, each with its URL and a text that appears once it has fully loaded. */
export const views = {
  timeline: ["#/", "has a stale hash"],
  rebalance: ["#/rebalance?group=payments&epoch=4", "Racks after"],
  groups: ["#/groups", "6 of 6 groups"],
  group: ["#/group?id=mailer", "Time lag by partition"],
  incidents: ["#/incidents", "Peak time lag"],
  topics: ["#/topics", "orders-eu"],
  topic: ["#/topic?name=orders", "not registered"],
  whatif: ['#/whatif?plan=[{"kind":"addPartitions","topic":"orders","partitions":6}]', "4 will rebalance"],
  risks: ["#/risks", "Is the fix safe?"],
  evidence: ["#/evidence", "Copy evidence"],
  cluster: ["#/cluster", "Safe to restart?"],
  broker: ["#/broker?id=2", "Can I restart broker 2?"],
  sidecars: ["#/sidecars", "whole cluster"],
  manual: ["#/manual?name=findings.md", "crashLoop"],
} as const;

/** Saves screenshots in both themes and at phone width, and checks each for accessibility. */
export async function pictures(page: Page, name: string, text: string | RegExp) {
  for (const [colorScheme, width] of [
    ["light", 1280],
    ["dark", 1280],
    ["dark", 360],
    ["light", 360],
  ] as const) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 800 });
    await page.reload();
    await says(page, text);
    await page.screenshot({ path: `../../../bin/last-night/${name}-${colorScheme}-${width}.png`, fullPage: true });
    await accessible(page);
  }
}

/** Makes the server unreachable, and returns a function that brings it back. */
export async function stopServer(page: Page): Promise<() => Promise<void>> {
  await page.route("**/v1/**", (route) => route.abort());
  return () => page.unroute("**/v1/**");
}

export const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true });

export const whatif = (...changes: object[]) => `#/whatif?${new URLSearchParams({ plan: JSON.stringify(changes) })}`;

/** Saves a screenshot in bin/gallery once the view has loaded, and checks it for accessibility. */
export async function save(page: Page, name: string) {
  await page.mouse.move(0, 0);
  await expect(page.locator("main")).not.toContainText("Loading");
  await page.screenshot({ path: `../../../bin/gallery/${name}.png`, fullPage: true });
  await accessible(page);
}
