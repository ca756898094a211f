// Package notify delivers alerts to Alertmanager and to a webhook. Its caller decides what is wrong. This package decides
// when an alert fires and resolves, and remembers that across restarts. docs/notifications.md describes the behavior
// and the formats.
//
// The sidecars of a partition's replicas pull each other's records of what has been delivered (handover.go). So do the sidecars
// with the lowest broker IDs. A group's owner, or the sidecar that reports the cluster, continues the alerts that it finds there,
// and only that sidecar resolves them. Nothing is pushed, so no client can suppress a page.
package notify

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// Class is the category of an alert, and its alertname label in Alertmanager.
type Class string

// These are the classes of alerts.
const (
	Finding Class = "KraftsideFinding" // a current problem with a group
	Cluster Class = "KraftsideCluster" // a current problem with the cluster
	// Pause is a past rebalance episode. It fires without a delay, and the webhook receives no resolution.
	Pause Class = "KraftsideRebalancePause"
	test  Class = "KraftsideTest"
)

// Key identifies an alert. Every sidecar derives the same key for the same problem. Kind is the first finding's kind for a group,
// and for a Cluster alert a name that all findings about one problem share.
type Key struct {
	Class   Class  `json:"class"`
	Cluster string `json:"cluster"`
	Kind    string `json:"kind"`
	Group   string `json:"group,omitempty"`
	Broker  string `json:"broker,omitempty"`
	Topic   string `json:"topic,omitempty"`
}

// Alert describes a problem as it was last observed. It is stored as JSON.
type Alert struct {
	Key
	// PrecedesClusterID is set if the alert fired before the instance knew the cluster's ID, so that Cluster may be an address.
	PrecedesClusterID bool `json:"precedesClusterId,omitempty"`
	// Episode is the ID of the first rebalance of a Pause.
	Episode string `json:"episode,omitempty"`
	// Incident is the ID of the incident that the alert follows, if it has one.
	Incident string `json:"incident,omitempty"`
	// CurrentKind is the kind of the finding that the text describes.
	CurrentKind string `json:"currentKind,omitempty"`
	// SentKinds holds, by severity, the kind that receivers see if that is not Key.Kind. An entry is fixed once the alert fires at
	// its severity, because Alertmanager would take another kind label for a new alert. The map is shared and must not be modified.
	SentKinds map[string]string `json:"sentKinds,omitempty"`
	// Subject is what the incident of a Cluster alert is about, and Brokers lists the brokers whose outages the alert has stood for.
	Subject subject.ID     `json:"subject,omitzero"`
	Brokers []kafka.NodeID `json:"brokers,omitempty"`
	// Others holds the end of Summary, after a space, that names further groups, as of when there last were any.
	Others string `json:"others,omitempty"`
	// Named lists the groups that Others stands for, and NamedAt is when that was last confirmed. A cohort's groups are not listed.
	Named   []string  `json:"named,omitempty"`
	NamedAt time.Time `json:"namedAt,omitzero"`
	// Cohort is set if the alert has stood for many groups whose problems began together. It is the largest that the cohort has been.
	Cohort *api.Cohort `json:"cohort,omitempty"`
	// Outcome says why the incident ended. A status function sets it together with Ended, and may then also replace the text.
	Outcome string `json:"outcome,omitempty"`
	// Labels holds the labels that rules give the group or the topic. It is shared and must not be modified.
	Labels map[string]string `json:"labels,omitempty"`
	// Severity is "critical", "warning" or "info".
	Severity   string `json:"severity"`
	Confidence string `json:"confidence,omitempty"`
	// Answer is what the alert says, from which Word sets the text fields.
	Answer shortanswer.Parts `json:"-"`
	// Explain is the command line that prints the whole answer. If it is set, it stands in for a step that is missing or too long.
	Explain string `json:"-"`
	// ExplainsMore is set if Explain reads evidence that the sidecar lacks, so that it precedes any other step.
	ExplainsMore bool   `json:"-"`
	Summary      string `json:"summary"`
	Evidence     string `json:"evidence,omitempty"`
	Remedy       string `json:"remedy,omitempty"`
	// Command carries out the remedy. It is one line for a POSIX shell.
	Command string `json:"command,omitempty"`
	// Place is a rootcause.Place. It is empty for a pause, an informational finding and kraftside's own problem.
	Place string `json:"place,omitempty"`
	URL   string `json:"url"`
	// ManualURL links to the manual section of a finding, and is empty for a pause.
	ManualURL string `json:"manualUrl,omitempty"`
	// Since is when the problem began, or zero if that is unknown.
	Since time.Time `json:"since"`
	// MinDuration is how long the problem must last, if that is longer than notify.for.
	MinDuration time.Duration `json:"-"`
	// MaxWait, if not 0, limits notify.for and MinDuration, for a problem that would otherwise end before it is sent.
	MaxWait time.Duration `json:"-"`
	// Pending, if not 0, makes the alert due once every Update for that long has had it, unless notify.for is explicit.
	Pending time.Duration `json:"-"`
	// Unchecked is the number of conditions that the diagnosis of a Finding could not check. A later diagnosis that
	// checks fewer conditions does not prove that the finding has ended.
	Unchecked int `json:"unchecked,omitempty"`
}

// KindAt returns the kind that receivers see for the alert at a severity.
func (a *Alert) KindAt(severity string) string { return cmp.Or(a.SentKinds[severity], a.Kind) }

// id returns the ID of the alert's messages.
func (a *Alert) id() string {
	fields := []string{a.Cluster, a.Kind, a.Group, a.Broker, a.Episode}
	if a.Topic != "" { // other alerts keep the IDs of earlier releases
		fields = append(fields, a.Topic)
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", fields))
	return hex.EncodeToString(sum[:12])
}

// fullRemedy returns the remedy, followed by its command.
func (a *Alert) fullRemedy() string { return strings.TrimSpace(a.Remedy + " " + a.Command) }

// pendingKey identifies the alert until it fires. A group's finding may change while its alert waits.
func (a *Alert) pendingKey() Key {
	key := a.Key
	if a.Class != Cluster {
		key.Kind = cmp.Or(a.Incident, a.Kind)
	}
	return key
}

// rank returns a number that grows with the severity.
func rank(severity string) int {
	return slices.Index([]string{"info", "warning", "critical"}, severity)
}

// message is a state of an alert that is waiting for delivery.
type message struct {
	Alert
	// Severities lists every severity at which the alert has fired, lowest first.
	Severities []string  `json:"severities"`
	Resolved   bool      `json:"resolved,omitempty"`
	At         time.Time `json:"at"`
	// Suppressed is the number of other alerts that the rate limit was delaying at that time.
	Suppressed int `json:"suppressed,omitempty"`
}

// supersedes reports whether m sets the state of every Alertmanager alert that old does.
func (m *message) supersedes(old *message) bool {
	isOmitted := func(severity string) bool {
		return !slices.Contains(m.Severities, severity) || m.KindAt(severity) != old.KindAt(severity)
	}
	return old.Key == m.Key && !slices.ContainsFunc(old.Severities, isOmitted)
}

// mention matches the words with which chat services notify a whole channel.
var mention = regexp.MustCompile(`(?i)@(channel|here|everyone|all)\b`)

// withoutMentions escapes channel-wide mentions in text, which may contain names from Kafka.
func withoutMentions(text string) string { return mention.ReplaceAllString(text, `\u0040$1`) }

// truncate shortens text to at most limit bytes, and marks the cut with an ellipsis.
func truncate(text string, limit int) string {
	const ellipsis = "…"
	if text = strings.ToValidUTF8(text, "\uFFFD"); len(text) <= limit {
		return text
	}
	end := limit - len(ellipsis)
	for !utf8.RuneStart(text[end]) {
		end--
	}
	return text[:end] + ellipsis
}
