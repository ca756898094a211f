package wording

import (
	"cmp"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// LagState returns the display name of a consumer lag state, given the state's name in the HTTP API.
func LagState(state string) string {
	return cmp.Or(map[string]string{
		"unknown": "not known", "keepsUp": "keeping up", "catchingUp": "catching up", "fallingBehind": "falling behind",
	}[state], humanize.Name(state))
}

// FromNow returns a phrase such as "in 5 s" for an event that is expected in ms milliseconds.
func FromNow(ms int64) string {
	if ms < time.Second.Milliseconds() {
		return "at any moment"
	}
	return "in " + humanize.Seconds(ms)
}

// Subscription formats a member's subscribed topics and its regular expression, which may be nil.
func Subscription(topics []string, regex *string) string {
	parts := humanize.Names(topics)
	if regex != nil {
		parts = append(parts, "regex", humanize.Name(*regex))
	}
	return cmp.Or(strings.Join(parts, " "), "-")
}
