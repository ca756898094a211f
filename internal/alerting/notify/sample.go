package notify

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/config"
)

// testExpiry is how long the sample fires in Alertmanager. It exceeds the default group_wait of 30 s.
const testExpiry = 2 * time.Minute

// Result is the outcome of sending the sample to one URL.
type Result struct {
	// Output is "alertmanager" or "webhook". With several URLs, it is followed by the position of the URL.
	Output string `json:"output"`
	// Error is empty if the receiver accepted the sample.
	Error string `json:"error,omitempty"`
}

// SendSample sends a sample alert to each configured URL, without retries.
func SendSample(ctx context.Context, c *config.Config, version string) (all []Result) {
	now := time.Now()
	sample := &message{At: now, Severities: []string{"info"},
		Class: test, Cluster: cmp.Or(c.ClusterName, "example"), Kind: "test", Group: "example",
		Episode: now.String(), // so that a receiver does not discard a second sample as a duplicate
		Summary: "This is a test notification from kraftside.", Remedy: "No action is needed.",
		Evidence: "It was sent with kraftside notify test.", URL: UIURL(c), Since: now}
	for _, o := range newOutputs(&c.Notify, version) {
		results := o.post(ctx, o.body([]*message{sample}))
		for i, err := range results {
			r := Result{Output: o.name}
			if len(results) > 1 {
				r.Output = fmt.Sprintf("%s (URL %d)", o.name, i+1)
			}
			if err != nil {
				r.Error = err.Error()
			}
			all = append(all, r)
		}
	}
	return all
}

// UIURL returns the URL of the web UI, with a trailing slash.
func UIURL(c *config.Config) string {
	if c.Notify.UIURL != "" {
		return strings.TrimSuffix(c.Notify.UIURL, "/") + "/"
	}
	host, port, _ := net.SplitHostPort(c.HTTP.Listen) // validated when the configuration was loaded
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = "localhost" // which works through port forwarding
	}
	if c.HTTP.TLS.CertFile != "" {
		return "https://" + net.JoinHostPort(host, port) + "/"
	}
	return "http://" + net.JoinHostPort(host, port) + "/"
}
