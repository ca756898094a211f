// Package browser drives the page in Chromium. Its tests start the servers, and the files of web/ui/tests say
// what a browser does with them (make browser).
package browser
