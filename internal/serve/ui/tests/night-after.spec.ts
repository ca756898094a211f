import { link, pictures, test } from "./common";

test("the alert's link shows the incident after a restart", async ({ page }) => {
  await page.goto(process.env.ALERT_URL ?? "");
  await pictures(page, "incident-after", /was stalled .*Peak affected lag.*ACL.*peak \d,\d{3}/);
  await link(page, "View the group now").click();
  await pictures(page, "group-after", /healthy.*peak \d,\d{3}/);
  await page.goto("");
  await pictures(page, "start-after", /Outages.*was critical: stalled: access revoked/);
});
