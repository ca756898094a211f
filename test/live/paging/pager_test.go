//go:build e2e && linux

package paging

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/alertmanager"
	"github.com/kraftside/kraftside/test/harness/testbed"
)

// alert is an alert at the time when it began to fire.
type alert struct {
	alertmanager.Alert
	receivedAt time.Time
}

// String returns the text in which an alert may name a broker or a cause. It omits kraftside's remedy, which also lists
// things to rule out.
func (a alert) String() string {
	var labels []string
	for _, name := range slices.Sorted(maps.Keys(a.Labels)) {
		labels = append(labels, name+" "+a.Labels[name])
	}
	return strings.TrimSpace(fmt.Sprintf("[%s] %s %s", strings.Join(labels, ", "), a.Annotations["summary"], a.Annotations["description"]))
}

// pager is one side's Alertmanager, with the receiver that records its notifications.
type pager struct {
	name string
	url  string // the base URL of Alertmanager

	// began holds every alert that has fired. An alert that fired again after its resolution appears again.
	began *testbed.Inbox[alert]

	mu     sync.Mutex
	active map[string]alert // the firing alerts, by fingerprint
}

// groupedByName is Alertmanager's configuration for Strimzi's rules. A rule that fires for many partitions sends one notification.
const groupedByName = `
route: {receiver: pager, group_by: [alertname], group_wait: 1s, group_interval: 1s}
receivers: [{name: pager, webhook_configs: [{url: "https://pager.example.com/alerts", send_resolved: true}]}]
`

// startPager starts an Alertmanager with the given configuration. Each request is also appended to a file in dir.
func startPager(t *testing.T, dir, name, config string) *pager {
	p := &pager{name: name, active: map[string]alert{}}
	prefix := filepath.Join(dir, strings.ToLower(name))
	raw, err := os.Create(prefix + "-notifications.jsonl")
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, raw.Close()) })
	p.began = testbed.NewInbox(t, func(_ string, body []byte) []alert {
		now := time.Now()
		_, err := fmt.Fprintf(raw, `{"receivedAt":%q,"body":%s}`+"\n", now.UTC().Format(time.RFC3339Nano), bytes.TrimSpace(body))
		assert.NoError(t, err)
		began := p.record(now, alertmanager.Decode(t, body))
		if len(began) > 0 {
			testbed.Logf(t, "%s sent %d new alerts, the first: %v", name, len(began), began[0])
		}
		return began
	})
	p.url = alertmanager.Start(t, alertmanager.Config{
		Address: testbed.FreeAddress(t), Log: prefix + "-alertmanager.log", Receiver: p.began.URL, File: config,
	})
	return p
}

// record returns the alerts of a request that have begun to fire. A request also repeats the other alerts of its group,
// which do not count again.
func (p *pager) record(now time.Time, received []alertmanager.Alert) (began []alert) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, r := range received {
		_, isActive := p.active[r.Fingerprint]
		switch {
		case r.Status == "resolved":
			delete(p.active, r.Fingerprint)
		case !isActive:
			a := alert{Alert: r, receivedAt: now}
			p.active[r.Fingerprint] = a
			began = append(began, a)
		}
	}
	return began
}

func (p *pager) firing() []alert {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Collect(maps.Values(p.active))
}
