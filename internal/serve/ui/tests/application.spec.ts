import { type Page, test } from "@playwright/test";
import { accessible, answer, expect, link, says } from "./common";

const group = "#/group?id=billing";

/** Opens the printed URL, as every user of kraftside ui must. */
async function signIn(page: Page) {
  await page.goto(process.env.TOKEN_URL ?? "");
  await expect.poll(() => page.evaluate(() => localStorage.length)).toBe(1);
}

test("without the token, the web UI shows nothing until the printed URL is opened", async ({ page, context, request }) => {
  await page.goto(group);
  await says(page, "Open the URL that kraftside ui printed");
  await accessible(page);
  for (const path of ["-/local/explain?group=billing", "-/local/markdown"]) expect((await request.post(path)).status()).toBe(401);
  for (const path of ["v1/groups", "v1/events", "metrics", "-/recorded-pods?group=billing"])
    expect((await request.get(path)).status()).toBe(401);

  await signIn(await context.newPage());
  await says(page, "Look at the pods");
});

test("the printed URL unlocks the tab that it is pasted into", async ({ page }) => {
  await page.goto("");
  await says(page, "Open the URL that kraftside ui printed");
  await signIn(page);
  await says(page, "billing");
});

test("an instance's own web UI shows the command for the pods", async ({ page }) => {
  await page.goto(`${process.env.FAULTS_URL}/#/group?id=exits`);
  await says(page, "Inspect pods or a client log");
});

test("the pods and a log deepen the answer, also in the tab that an alert opens", async ({ page, context }) => {
  await context.grantPermissions(["clipboard-read", "clipboard-write"]);
  await signIn(page);
  expect(page.url()).not.toContain("token");

  const tab = await context.newPage();
  await tab.goto(group);
  await tab.getByRole("button", { name: "Look at the pods" }).press("Enter");
  await says(tab, /crash loop since the rollout of revision 2.*KeyError: 'DATABASE_URL'/);
  await tab.getByRole("button", { name: "Copy", exact: true }).click();
  expect(await tab.evaluate(() => navigator.clipboard.readText())).toMatch(/^kubectl .* rollout undo deployment\/billing --to-revision=1$/);
  await tab.screenshot({ path: "../../../bin/gallery/pods-group.png" });
  await accessible(tab);

  await tab.getByRole("button", { name: "Back to the live answer" }).click();
  const log =
    'Starting the consumer of billing\nTraceback (most recent call last):\n  File "a.py", line 1, in <module>\nValueError: no currency\n';
  await tab.evaluate((log) => {
    const dataTransfer = new DataTransfer();
    dataTransfer.items.add(new File([log], "app.log"));
    document.body.dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true, cancelable: true }));
  }, log);
  await says(tab, /ValueError: no currency.*With app.log/);
});

test("on a phone, an alert's link shows the whole answer without scrolling", async ({ page }) => {
  await page.setViewportSize({ width: 390, height: 844 });
  await signIn(page);
  await page.goto("#/incidents");
  const incidents = page.locator("tr", { hasText: "ongoing" }).locator("[data-column=Problem] a");
  await expect(incidents.first()).toBeVisible();
  for (const address of [group, ...(await incidents.evaluateAll((all) => all.map((a) => a.getAttribute("href") ?? "")))]) {
    await page.goto("#/nothing");
    await page.goto(address);
    await expect(page.locator(".title .badge").first()).toBeInViewport({ ratio: 1 });
    for (const label of ["Where", "Why", "Next"])
      await expect(page.locator(`.reasons dt:text-is("${label}") + dd`)).toBeInViewport({ ratio: 1 });
  }
});

test("an incident's story has the members' departures, and the chart marks its onset", async ({ page }) => {
  await page.goto(`${process.env.FAULTS_URL}/#/incidents?q=exits+critical`);
  await link(page, /losing members/).click();
  await expect(page.locator(".story")).toContainText(/The incident began.*rdkafka \(10\.244\.0\.\d+\) left or timed out.*joined/);
  await expect(page.locator(".plot .milestone text")).toHaveText([/onset|began by/]);
  await page.screenshot({ path: "../../../bin/gallery/pods-incident.png", fullPage: true });
  await accessible(page);
});

test("deleting the topic of a stopped group destroys its messages", async ({ page }) => {
  await signIn(page);
  await page.goto('#/whatif?plan=[{"kind":"deleteTopic","topic":"invoices"}]');
  await says(page, /Deleting topic invoices destroys unconsumed messages.*billing: 255 messages/);
  await accessible(page);
});

test("the demo names the crash loop and the deleted ACL without a token", async ({ page }) => {
  const crashLoop = /crash loop since the rollout of revision 2.*KeyError: 'DATABASE_URL'/;
  await page.goto(process.env.DEMO_URL ?? "");
  await says(page, crashLoop);
  await link(page, "billing").click();
  await expect(answer(page)).toContainText(crashLoop);
  await expect(page.getByRole("table", { name: "Attempts" }).locator("tbody tr")).toHaveText([/10.244.0.5.*5 min 24 s/, /10.244.0.6/]);
  await expect(page.locator(".cause-label")).toHaveCount(0); // the ACL was deleted a minute before billing stopped
  await accessible(page);
  await link(page, "Incidents").click();
  await link(page, "no consumers").click();
  await expect(answer(page)).toContainText(crashLoop);

  await link(page, "Overview").click();
  await link(page, /^deleted ACL: allow User:mailer READ on topic signups/).click();
  await says(page, /mailer incident.*ACL that allowed User:mailer READ/);
});
