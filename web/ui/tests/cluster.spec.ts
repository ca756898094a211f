import { accessible, card, expect, link, next, says, test } from "./common";

test("a broker that goes down makes the other voters unsafe to restart", async ({ page }) => {
  const rows = (name: string) => page.getByRole("table", { name }).locator("tbody tr");
  await page.setViewportSize({ width: 1200, height: 420 });
  await page.goto("#/cluster");
  await expect(rows("Brokers")).toHaveText([
    /zone-abroker 1upsafe/,
    /zone-abroker 4upsafe/,
    /zone-bbroker 2upsafe/,
    /zone-cbroker 3upsafe/,
  ]);
  await expect(page.getByRole("region", { name: "Answer" })).toContainText("All brokers are up");
  await expect(card(page, "Partitions at risk")).toContainText("None.");
  await expect(rows("Voters")).toHaveText([/not known/, /not known/, /not known/]);

  await next();
  await expect(rows("Brokers")).toHaveText([
    /broker 1upnot safe.*quorum would lose its majority\.1 partition would fall below/,
    /broker 4upsafe/,
    /broker 2upnot safe.*quorum would lose its majority.*1 partition would go offline/,
    /broker 3fencedsince.*already down/,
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
  if (process.env.SCREENSHOT) await page.screenshot({ path: "../../docs/images/cluster.png", fullPage: true });
  await page.setViewportSize({ width: 360, height: 800 });
  await accessible(page);

  await link(page, "Predict restart").click();
  await says(page, /controller quorum will be without a majority.*first start broker 3/);
  await link(page, "Overview").click();
  await link(page, "broker 3").click();
  await says(page, "Controller quorum");
});
