// Package manualurl builds the links to the manual that appear in JSON responses and alerts.
//
// The base URL is the same for the whole process. It affects no diagnosis, so it is not passed to each of the many
// places that convert a finding or an incident.
package manualurl

import (
	"strings"
	"sync/atomic"
)

// Default is the base URL unless the manual-url setting changes it.
const Default = "https://github.com/kraftside/kraftside/blob/main/docs"

var configured atomic.Value // a string

// SetBase sets the URL at which the docs directory is published. An empty URL restores Default. It is safe for
// concurrent use.
func SetBase(url string) { configured.Store(strings.TrimRight(url, "/")) }

// Finding returns the URL of the section for a kind of finding.
func Finding(kind string) string { return Page("findings.md#" + strings.ToLower(kind)) }

// Page returns the URL of a path in the docs directory.
func Page(path string) string {
	base, _ := configured.Load().(string)
	if base == "" {
		base = Default
	}
	return base + "/" + path
}
