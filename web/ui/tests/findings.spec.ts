import { accessible, card, expect, says, test } from "./common";

test("the start page lists the groups that need attention, most severe first", async ({ page }) => {
  await page.goto("");
  const attention = card(page, "2 groups need attention");
  await expect(attention.getByRole("listitem")).toHaveText([
    /critical typo.*ordres does not exist/,
    /warning replay.*rewound by at least 800/,
  ]);
  await accessible(page);
  await attention.getByRole("link", { name: "typo" }).click();
  await says(page, "fix: Create the topic");
  await says(page, "not checked: consumer lag");
  await accessible(page);
});
