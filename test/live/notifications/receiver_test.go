//go:build e2e && linux

package notifications

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/test/harness/alertmanager"
	"github.com/kraftside/kraftside/test/harness/testbed"
)

const (
	firing   = "firing"
	resolved = "resolved"
)

// alert identifies what a message is about. Either the group or the broker is set.
type alert struct{ kind, group, broker string }

func (a alert) String() string {
	if a.broker != "" {
		return a.kind + " of broker " + a.broker
	}
	return a.kind + " of group " + a.group
}

// message is a notification at either output.
type message struct {
	alert
	receivedAt                      time.Time
	status, cluster, severity       string
	summary, evidence, remedy, link string
	id                              string // only at the webhook
	alertname                       string // only at Alertmanager's receiver
}

// receiver is an HTTP server that records messages.
type receiver struct {
	*testbed.Inbox[message]
	name string
}

// newReceiver starts a receiver that converts each request body to messages with decode.
func newReceiver(t *testing.T, name string, decode func(*testing.T, []byte) []message) *receiver {
	inbox := testbed.NewInbox(t, func(_ string, body []byte) (messages []message) {
		for _, m := range decode(t, body) {
			m.receivedAt = time.Now()
			testbed.Logf(t, "%s received %s %s (%s) %s\nsummary: %s\nevidence: %s\nremedy: %s\nlink: %s",
				name, m.status, m.alert, m.severity, m.id, m.summary, m.evidence, m.remedy, m.link)
			if strings.Contains(m.group, "channel") {
				m.group = mentionGroup // the test does not depend on how the name is escaped
			}
			messages = append(messages, m)
		}
		return messages
	})
	return &receiver{inbox, name}
}

// find returns the messages about an alert that have the given status, oldest first.
func (r *receiver) find(a alert, status string) []message {
	return r.Matching(func(m message) bool { return m.alert == a && m.status == status })
}

// count returns the number of messages by status and alert. A message that has the same status as the previous
// message with its ID counts toward repeats instead.
func (r *receiver) count() (counts map[string]int, repeats int) {
	counts, lastStatus := map[string]int{}, map[string]string{}
	for _, m := range r.All() {
		if m.id != "" && lastStatus[m.id] == m.status {
			repeats++
			continue
		}
		lastStatus[m.id] = m.status
		counts[m.status+" "+m.alert.String()]++
	}
	return counts, repeats
}

// decodeAlertmanager decodes the body of Alertmanager's webhook.
func decodeAlertmanager(t *testing.T, body []byte) (messages []message) {
	alerts := alertmanager.Decode(t, body)
	// JSON escapes angle brackets, so only the decoded text can reveal a mention.
	assert.NotContains(t, fmt.Sprint(alerts), mentionGroup)
	for _, a := range alerts {
		messages = append(messages, message{
			kind: a.Labels["kind"], group: a.Labels["group"], broker: a.Labels["broker"],
			status: a.Status, cluster: a.Labels["cluster"], severity: a.Labels["severity"], alertname: a.Labels["alertname"],
			summary: a.Annotations["summary"], evidence: a.Annotations["description"], remedy: a.Annotations["remedy"],
			link: a.GeneratorURL,
		})
	}
	return messages
}

// decodeWebhook decodes the body of kraftside's webhook.
func decodeWebhook(t *testing.T, body []byte) []message {
	var w struct {
		Version, Suppressed                        int
		Broker                                     json.Number
		ID, Status, Cluster, Group, Kind, Severity string
		Summary, Evidence, Remedy, URL             string
	}
	assert.NoError(t, json.Unmarshal(body, &w), "%s", body)
	assert.Equal(t, 1, w.Version, "%s", body)
	assert.NotEmpty(t, w.ID, "%s", body)
	assert.Zero(t, w.Suppressed, "the rate limit must not be what keeps the counts low: %s", body)
	return []message{{
		kind: w.Kind, group: w.Group, broker: w.Broker.String(),
		status: w.Status, cluster: w.Cluster, severity: w.Severity, id: w.ID,
		summary: w.Summary, evidence: w.Evidence, remedy: w.Remedy, link: w.URL,
	}}
}
