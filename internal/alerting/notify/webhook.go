package notify

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/answer/document"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
)

// webhookMessage is the request body of the json format. Its fields are public API.
type webhookMessage struct {
	Version    int        `json:"version"`
	ID         string     `json:"id"`
	Status     string     `json:"status"`
	Cluster    string     `json:"cluster"`
	Group      string     `json:"group,omitempty"`
	Broker     string     `json:"broker,omitempty"`
	Topic      string     `json:"topic,omitempty"`
	Kind       string     `json:"kind"`
	Severity   string     `json:"severity"`
	Confidence string     `json:"confidence,omitempty"`
	Summary    string     `json:"summary"`
	Evidence   string     `json:"evidence,omitempty"`
	Remedy     string     `json:"remedy,omitempty"`
	Place      string     `json:"place,omitempty"`
	URL        string     `json:"url"`
	ManualURL  string     `json:"manualUrl,omitempty"`
	StartsAt   time.Time  `json:"startsAt"`
	EndsAt     *time.Time `json:"endsAt,omitempty"`
	Suppressed int        `json:"suppressed"`

	Incident    string            `json:"incident,omitempty"`
	CurrentKind string            `json:"currentKind,omitempty"`
	Outcome     string            `json:"outcome,omitempty"`
	Labels      map[string]string `json:"labels,omitempty"`
}

func (m *message) highestSeverity() string { return m.Severities[len(m.Severities)-1] }

func jsonBody(m *message) webhookMessage {
	body := webhookMessage{
		Version: 1, ID: m.id(), Status: "firing", Cluster: m.Cluster, Group: m.Group, Broker: m.Broker, Topic: m.Topic,
		Kind: m.KindAt(m.highestSeverity()), Severity: m.highestSeverity(), Confidence: m.Confidence, Summary: m.Summary,
		Evidence: m.Evidence, Remedy: m.fullRemedy(), Place: m.Place, URL: m.URL, ManualURL: m.ManualURL,
		StartsAt: m.Since.UTC().Truncate(time.Second), Suppressed: m.Suppressed,
		Incident: m.Incident, CurrentKind: m.CurrentKind, Outcome: m.Outcome, Labels: m.Labels,
	}
	if m.Resolved {
		body.Status, body.EndsAt = "resolved", new(m.At.UTC().Truncate(time.Second))
	}
	return body
}

// slackMessage is the request body of a Slack incoming webhook. Slack shows Text in notifications, and Blocks in the
// channel.
type slackMessage struct {
	Text   string       `json:"text"`
	Mrkdwn bool         `json:"mrkdwn"`
	Blocks []slackBlock `json:"blocks"`
}

type slackBlock struct {
	Type     string      `json:"type"`
	Text     *slackText  `json:"text,omitempty"`     // of a section
	Elements []slackText `json:"elements,omitempty"` // of a context
}

type slackText struct {
	Type     string `json:"type"`
	Text     string `json:"text"`
	Emoji    *bool  `json:"emoji,omitempty"`    // valid only for plain_text
	Verbatim bool   `json:"verbatim,omitempty"` // valid only for mrkdwn
}

// maxSlackText is Slack's limit on the length of a text object. It rejects the whole message if one is longer.
const maxSlackText = 3000

// slackEscaper escapes Slack's control characters, which start links and mentions.
var slackEscaper = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

func slackEscape(text string) string {
	return truncate(slackEscaper.Replace(withoutMentions(text)), maxSlackText)
}

func plainText(text string) slackText {
	return slackText{Type: "plain_text", Text: slackEscape(text), Emoji: new(false)}
}

func slackBody(m *message) slackMessage {
	paragraphs := []string{strings.ToUpper(m.highestSeverity()) + ": " + m.Summary}
	if m.Resolved {
		paragraphs[0] = "RESOLVED (no longer true): " + m.Summary
		if m.Outcome != "" { // the summary is in the past tense, and gives the outcome
			paragraphs[0] = "RESOLVED: " + m.Summary
		}
	} else {
		cause := document.Cause(rootcause.Place(m.Place).Sentence(), m.Evidence, m.Remedy, m.Command)
		paragraphs = append(paragraphs, document.Paragraphs(cause)...)
	}
	if m.Suppressed > 0 {
		paragraphs = append(paragraphs, fmt.Sprintf("The rate limit is delaying %s. Run kraftside status for an overview.",
			humanize.Count(m.Suppressed, "other alert")))
	}
	body := slackMessage{Text: slackEscape(paragraphs[0])}
	for _, p := range paragraphs {
		body.Blocks = append(body.Blocks, slackBlock{Type: "section", Text: new(plainText(p))})
	}
	var details strings.Builder
	details.WriteString(fmt.Sprintf("cluster %s, %s", humanize.Name(m.Cluster), cmp.Or(m.CurrentKind, m.Kind)))
	if m.Confidence == "likely" {
		details.WriteString(" (likely)")
	}
	for _, name := range slices.Sorted(maps.Keys(m.Labels)) {
		details.WriteString(", " + name + "=" + humanize.Name(m.Labels[name]))
	}
	footer := slackBlock{Type: "context", Elements: []slackText{plainText(details.String() + ", id " + m.id())}}
	if m.Class == Finding {
		footer.Elements = append(footer.Elements, plainText(shortanswer.Help(cmp.Or(m.CurrentKind, m.Kind))))
	}
	if link := "<" + slackEscaper.Replace(m.URL) + "|Open in kraftside>"; m.URL != "" && len(link) <= maxSlackText {
		footer.Elements = append(footer.Elements, slackText{Type: "mrkdwn", Text: link, Verbatim: true})
	}
	body.Blocks = append(body.Blocks, footer)
	return body
}
