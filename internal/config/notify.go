package config

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// Notify configures notifications. They are off unless a receiver has a URL.
type Notify struct {
	Alertmanager Receiver
	Webhook      Webhook
	CAFile       string
	UIURL        string
	Severity     string // the lowest severity of findings to send
	For, Pause   time.Duration
	// IsForExplicit is set if the user has set For, which then also applies to the findings that need less time.
	IsForExplicit bool
	// Include and Exclude are regular expressions for group IDs. An empty one is not applied.
	Include, Exclude string
}

// AllowsPending reports whether an alert with the given pending time may be sent before For has passed. A pending time of 0 means none.
func (n *Notify) AllowsPending(pending time.Duration) bool { return pending > 0 && !n.IsForExplicit }

// Receiver is an HTTP endpoint for notifications. Its URL is a secret, because webhook URLs often contain a token.
type Receiver struct {
	URL, Token         Secret
	URLFile, TokenFile string
}

// Webhook is a Receiver of single messages.
type Webhook struct {
	Receiver
	Format     WebhookFormat
	MaxPerHour int
}

// WebhookFormat is the format of a webhook's request body.
type WebhookFormat string

// These are the valid values of WebhookFormat.
const (
	WebhookJSON  WebhookFormat = "json"
	WebhookSlack WebhookFormat = "slack"
)

// Enabled reports whether the receiver has a URL.
func (r *Receiver) Enabled() bool { return r.URL != "" || r.URLFile != "" }

// Enabled reports whether any receiver has a URL.
func (n *Notify) Enabled() bool { return n.Alertmanager.Enabled() || n.Webhook.Enabled() }

func (n *Notify) settings() []setting {
	a, w := &n.Alertmanager, &n.Webhook
	return []setting{
		{"alertmanager.url", secret(&a.URL), "Alertmanager's base URL, such as http://alertmanager:9093. " +
			"List every replica, separated by commas or whitespace"},
		{"alertmanager.url-file", filePath(&a.URLFile), "file that contains alertmanager.url"},
		{"alertmanager.token", secret(&a.Token), "bearer token for Alertmanager"},
		{"alertmanager.token-file", filePath(&a.TokenFile), "file that contains alertmanager.token"},
		{"webhook.url", secret(&w.URL), "URL to post each message to"},
		{"webhook.url-file", filePath(&w.URLFile), "file that contains webhook.url"},
		{"webhook.token", secret(&w.Token), "bearer token for the webhook"},
		{"webhook.token-file", filePath(&w.TokenFile), "file that contains webhook.token"},
		{"webhook.format", choice(&w.Format, WebhookJSON, WebhookSlack),
			"request body: kraftside's JSON, or a message for a Slack incoming webhook"},
		{"webhook.max-per-hour", count(&w.MaxPerHour, maxBudget),
			"rate limit for new alerts, which allows bursts of a sixth of this number; further alerts are delayed"},
		{"ca-file", filePath(&n.CAFile), "PEM file of CA certificates to trust in addition to the system trust store"},
		{"ui-url", endpoint(&n.UIURL), "URL of the web UI, for links; default: the address in http.listen"},
		{"severity", choice(&n.Severity, "critical", "warning", "info"), "lowest severity of the findings to send"},
		{"for", notifyFor(n), "how long a problem must last before it is sent; auto is 2m, or less if no routine event can explain it"},
		{"pause", duration(&n.Pause),
			"send a rebalance or a deployment if it paused a partition, and left messages waiting, for longer than this; 0 sends none"},
		{"groups.include", expression(&n.Include),
			"send alerts only for groups whose ID matches this regular expression (RE2, unanchored)"},
		{"groups.exclude", expression(&n.Exclude), "send no alerts for groups whose ID matches this regular expression"},
	}
}

// defaultFor outlasts the restart of a broker or of a consumer.
const defaultFor = 2 * time.Minute

// notifyFor returns the setting for n.For and n.IsForExplicit.
func notifyFor(n *Notify) value {
	return &scalar[Notify]{
		target: n, short: "DURATION", want: "auto, or a duration such as 90s or 5 min",
		parse: func(s string) (Notify, bool) {
			changed := *n
			if strings.EqualFold(strings.TrimSpace(s), "auto") {
				changed.For, changed.IsForExplicit = defaultFor, false
				return changed, true
			}
			d, err := humanize.ParseDuration(s)
			changed.For, changed.IsForExplicit = d, true
			return changed, err == nil
		},
		format: func(n Notify) string {
			if !n.IsForExplicit {
				return "auto"
			}
			return durationText(n.For)
		},
	}
}

func (n *Notify) validate() error {
	err := errors.Join(n.Alertmanager.validate("notify.alertmanager", true), n.Webhook.validate("notify.webhook", false))
	if n.Webhook.MaxPerHour < 1 {
		err = errors.Join(err, errors.New("notify.webhook.max-per-hour must be at least 1"))
	}
	return err
}

func (r *Receiver) validate(key string, several bool) error {
	switch {
	case r.URL != "" && r.URLFile != "":
		return fmt.Errorf("%s and %s.url-file are both set: remove one of them", variable(key+".url"), key)
	case r.Token != "" && r.TokenFile != "":
		return fmt.Errorf("%s and %s.token-file are both set: remove one of them", variable(key+".token"), key)
	case r.URL == "":
		return nil
	}
	if _, err := ReceiverURLs(string(r.URL), several); err != nil {
		return fmt.Errorf("%s %w", variable(key+".url"), err)
	}
	return nil
}

// ReceiverURLs parses the URL of a Receiver, or a list of URLs if several is true. An error completes a sentence whose
// subject is the source of the text, and never quotes the text.
func ReceiverURLs(text string, several bool) (urls []*url.URL, err error) {
	text = unquoted(strings.TrimSpace(text))
	if several {
		text = strings.ReplaceAll(text, ",", " ")
	}
	for field := range strings.FieldsSeq(text) {
		u, err := url.Parse(unquoted(field))
		if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" {
			return nil, errors.New("is invalid; expected a URL that starts with http:// or https://, and nothing else")
		}
		urls = append(urls, u)
	}
	switch {
	case len(urls) == 0:
		return nil, errors.New("is empty; expected a URL")
	case len(urls) > 1 && !several:
		return nil, errors.New("contains several URLs; expected one")
	}
	return urls, nil
}
