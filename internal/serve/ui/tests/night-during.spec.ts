import { test as anywhere } from "@playwright/test";
import { expect, link, pictures, says, test } from "./common";

test("the start page draws the incident and the outage", async ({ page }) => {
  await page.goto("");
  await pictures(page, "start-during", /needs attention.*ACL.*critical: stalled: access revoked/);
  await link(page, "broker 2 down").click();
  await says(page, "Selected changes");
});

test("the group's page starts with the cause", async ({ page }) => {
  await page.goto("#/group?id=payments");
  await pictures(page, "group-during", /critical.*stalled.*ACL.*Next.*Time lag/);
  await expect(page.getByRole("button", { name: "Copy", exact: true })).toBeInViewport();
});

anywhere("the overview has a line per cluster, and leads to each", async ({ page }) => {
  await page.goto(process.env.OVERVIEW_URL ?? "");
  await pictures(page, "overview", /devunreachable.*prodcritical.*staging(warning|critical)/);
  await link(page, "prod").click();
  await says(page, "needs attention");
  await page.getByLabel("Switch cluster").selectOption("dev");
  await expect(page.getByText("request failed")).toBeVisible();
  await page.getByLabel("Switch cluster").selectOption("staging");
  await pictures(page, "switcher", /broker 2 is down.*Metadata/);
  // A bootstrap target has no sidecar, so the command itself must keep the incident current.
  const lastSeen = () => page.evaluate(async (): Promise<string> => (await (await fetch("v1/incidents")).json()).incidents[0].lastSeen);
  await expect.poll(lastSeen).not.toBe(await lastSeen());
});
