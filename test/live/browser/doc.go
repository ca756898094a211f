// Package browser tests the web UI in Chromium. Each test starts a server and runs a Playwright spec from
// internal/serve/ui/tests against it (make live SUITE=browser).
package browser
