// The tests of test/live/browser start a server, and then one of the files here.
import { defineConfig } from "@playwright/test";

/** Long enough for a busy machine. */
const patience = Number(process.env.PATIENCE_MS ?? 120_000);

export default defineConfig({
  workers: 1,
  reporter: "list",
  timeout: 0,
  expect: { timeout: patience },
  use: {
    baseURL: process.env.PAGE_URL,
    actionTimeout: patience,
    timezoneId: "Europe/Berlin",
    viewport: { width: 1280, height: 800 },
    launchOptions: { executablePath: process.env.CHROMIUM, args: ["--disable-gpu", "--disable-lcd-text"] },
  },
});
