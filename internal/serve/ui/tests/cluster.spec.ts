import { accessible, card, expect, link, next, says, test, verdict } from "./common";

test("a broker that goes down makes the other voters unsafe to restart", async ({ page }) => {
  const rows = (name: string) => page.getByRole("table", { name }).locator("tbody tr");
  await page.setViewportSize({ width: 1200, height: 420 });
  await page.goto("#/cluster");
  await expect(rows("Brokers")).toHaveText([
    /^broker 1up–zone-anot known 1 1safe/,
    /^broker 2up–zone-bnot known 2 1safe/,
    /^broker 3up–zone-cnot known 3 1safe/,
    /^broker 4up–zone-anot known 1 0safe/,
  ]);
  await expect(page.getByRole("region", { name: "Answer" })).toContainText("All brokers are up");
  await expect(card(page, "Partitions at risk")).toContainText("None.");
  await expect(rows("Voters")).toHaveText([/not known/, /not known/, /not known/]);
  await link(page, "Details").click();
  await expect(verdict(page)).toContainText(/^safe\. The change causes no outage.*Passed.*Limits/);
  await accessible(page);
  await page.goBack();

  await next();
  await expect(rows("Brokers")).toHaveText([
    /^broker 1up.*unsafe.*quorum will be without a majority/,
    /^broker 2up.*unsafe.*quorum will be without a majority/,
    /^broker 3fencedsince.*3 3 out of sync0/,
    /^broker 4up.*1 1 out of sync0/,
  ]);
  await expect(page.getByRole("region", { name: "Answer" }).first()).toContainText(/^Broker 3 has been down.*audit-0 is offline/);
  await expect(rows("Voters")).toHaveText([
    /node 1broker, controllerup active controller0 records/,
    /node 2.*up.*1 record/,
    /node 3.*broker down.*29 recordslast fetch 12 s ago/,
  ]);
  await expect(rows("Partitions at risk")).toHaveText([
    /1 partition offline.*audit-0.*start broker 3 to recover audit-0/,
    /1 partition below min.insync.replicas.*consumers receive no new records/,
    /3 partitions under-replicated/,
  ]);
  await accessible(page);
  if (process.env.SCREENSHOT) await page.screenshot({ path: "../../../docs/images/cluster.png", fullPage: true });
  await page.setViewportSize({ width: 360, height: 800 });
  await accessible(page);

  await link(page, "Details").click();
  await says(page, /controller quorum will be without a majority.*First start broker 3/);
  await link(page, "Overview").click();
  await link(page, "broker 3").click();
  await says(page, "Can I restart broker 3?");
});
