package notify

import (
	"encoding/json"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/stretchr/testify/require"
)

func sampleMessage(name string) *message {
	return &message{
		Severities: []string{"warning", "critical"}, At: time.Date(2026, 3, 1, 2, 31, 40, 0, time.UTC),
		Class: Finding, Cluster: "prod", Kind: "stuck", Group: name, Confidence: "certain",
		Summary: name + " has not advanced past orders 2 at offset 1041 for 5 min.", Evidence: "…", Remedy: "…", Place: "application",
		URL: "https://kraftside.example.com/#/incident?at=1772330891000&group=payments&id=5be1c0a97d3f2e48", Since: time.Date(2026, 3, 1, 2, 8, 11, 0, time.UTC),
		ManualURL: "https://github.com/kraftside/kraftside/blob/main/docs/findings.md#stuck",
	}
}

func encode(t testing.TB, v any) string {
	var b strings.Builder
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	require.NoError(t, e.Encode(v))
	return b.String()
}

// The example in the guide is the contract of the json format, including the derivation of the ID.
func TestDocumentedJSON(t *testing.T) {
	guide, err := os.ReadFile("../../../docs/notifications.md")
	require.NoError(t, err)
	m := sampleMessage("payments")
	m.Resolved, m.Outcome = true, "recovered"
	m.Incident, m.CurrentKind, m.Labels = "5be1c0a97d3f2e48", "stuck", map[string]string{"team": "payments"}
	require.JSONEq(t, string(regexp.MustCompile("(?s)```json\n(.*?)```").FindSubmatch(guide)[1]), encode(t, jsonBody(m)))
}

func TestPlaceIsAnAnnotation(t *testing.T) {
	m := sampleMessage("payments")
	require.Regexp(t, `"annotations":\{[^}]*"place":"application"`, encode(t, alertmanagerBody([]*message{m}, m.At)))
}

func TestSlackBody(t *testing.T) {
	m := sampleMessage("<!channel> & @here")
	m.Suppressed = 2
	const headline = `CRITICAL: &lt;!channel&gt; &amp; \\u0040here has not advanced past orders 2 at offset 1041 for 5 min.`
	section := func(text string) string {
		return `{"type": "section", "text": {"type": "plain_text", "emoji": false, "text": "` + text + `"}},`
	}
	require.JSONEq(t, `{"text": "`+headline+`", "mrkdwn": false, "blocks": [`+
		section(headline)+section("Where: In the application.")+section("Why: …")+section("Next: …")+
		section("The rate limit is delaying 2 other alerts. Run kraftside status for an overview.")+`
		{"type": "context", "elements": [
			{"type": "plain_text", "emoji": false, "text": "cluster prod, stuck, id `+m.id()+`"},
			{"type": "plain_text", "emoji": false, "text": "kraftside help stalled"},
			{"type": "mrkdwn", "verbatim": true, "text": "<https://kraftside.example.com/#/incident?at=1772330891000&amp;group=payments&amp;id=5be1c0a97d3f2e48|Open in kraftside>"}
		]}]}`, encode(t, slackBody(m)))
}

// Whatever a name contains, it stays text, and the message stays within Slack's documented limits.
func FuzzNamesStayText(f *testing.F) {
	for _, name := range []string{
		"<!channel>", "<@U123>", "<!subteam^S1|x>", "<https://evil.example|fix>", "@channel", "@HERE", "\xff", "",
		strings.Repeat("<é", 16000),
	} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		m := sampleMessage(name)
		m.Evidence, m.Remedy, m.Cluster = name, name, name
		slack := slackBody(m)
		texts := []string{slack.Text}
		for _, b := range slack.Blocks {
			if b.Text != nil {
				texts = append(texts, b.Text.Text)
			} else {
				texts = append(texts, b.Elements[0].Text)
			}
		}
		for _, text := range texts {
			require.True(t, utf8.ValidString(text) && len(text) > 0 && len(text) <= maxSlackText, text)
		}
		for _, text := range append(texts, encode(t, alertmanagerBody([]*message{m}, m.At))) {
			require.NotContains(t, text, "<")
			require.NotRegexp(t, `(?i)@(channel|here|everyone)\b`, text)
		}
	})
}

func TestTopicIsALabel(t *testing.T) {
	m := sampleMessage("")
	m.Class, m.Topic, m.Labels = Cluster, "payments", map[string]string{"team": "a"}
	require.Regexp(t, `"labels":\{[^}]*"team":"a","topic":"payments"`, encode(t, alertmanagerBody([]*message{m}, m.At)))
	require.Contains(t, encode(t, jsonBody(m)), `"topic":"payments"`)

	other := *m
	other.Topic = "orders"
	require.NotEqual(t, m.id(), other.id())
}
