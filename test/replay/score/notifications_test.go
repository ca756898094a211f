package score

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestNotificationErrors(t *testing.T) {
	at := func(minute int) time.Time { return time.Date(2026, 1, 1, 0, minute, 0, 0, time.UTC) }
	message := func(status, severity string) func(int, string) notification {
		return func(minute int, kind string) notification {
			return notification{at: at(minute), ID: kind, Status: status, Severity: severity, Kind: kind, Group: "g"}
		}
	}
	page, warning, resolved := message("firing", "critical"), message("firing", "warning"), message("resolved", "critical")
	type messages = []notification
	// The fault begins at minute 10, its page is due at minute 14, it is repaired at minute 20, and recovers at minute 21.
	for name, c := range map[string]struct {
		messages messages
		wipe     int
		want     []string
	}{
		"timely":     {messages: messages{page(14, "stuck"), resolved(23, "stuck")}},
		"escalation": {messages: messages{warning(12, "stuck"), page(13, "stuck"), resolved(21, "stuck")}},
		"pause":      {messages: messages{page(13, "stuck"), warning(22, "rebalancePause"), resolved(22, "stuck")}, want: []string{duplicateFiring}},
		"loss":       {messages: messages{page(13, "stuck"), page(15, "messagesLost"), resolved(22, "stuck"), resolved(22, "messagesLost")}},
		"storm":      {messages: messages{page(13, "stuck"), page(15, "rebalanceStorm"), resolved(22, "stuck")}, want: []string{duplicateFiring, changedIdentity}},
		"wiped":      {messages: messages{page(13, "stuck"), page(18, "stuck"), resolved(22, "stuck")}, wipe: 15},
		"silent":     {want: []string{missedPage}},
		"late":       {messages: messages{page(15, "stuck"), resolved(22, "stuck")}, want: []string{latePage}},
		"repeated":   {messages: messages{page(13, "stuck"), page(18, "stuck"), resolved(22, "stuck")}, want: []string{duplicateFiring}},
		"unresolved": {messages: messages{page(13, "stuck")}, want: []string{missedResolution}},
		"slow":       {messages: messages{page(13, "stuck"), resolved(24, "stuck")}, want: []string{missedResolution}},
		"renamed":    {messages: messages{page(13, "stuck"), resolved(22, "noConsumers")}, want: []string{changedIdentity}},
		"resolved twice": {
			messages: messages{page(13, "stuck"), resolved(21, "stuck"), resolved(22, "stuck")}, want: []string{duplicateResolution},
		},
		"two incidents": {
			messages: messages{page(13, "stuck"), resolved(15, "stuck"), page(17, "noConsumers"), resolved(22, "noConsumers")},
			want:     []string{earlyResolution, duplicateFiring, changedIdentity},
		},
		"before the fault": {
			messages: messages{page(5, "behind"), resolved(11, "behind"), page(13, "stuck"), resolved(22, "stuck")}, want: []string{falsePage},
		},
		"after the recovery": {
			messages: messages{page(13, "stuck"), resolved(22, "stuck"), page(26, "stuck"), resolved(28, "stuck")}, want: []string{falsePage},
		},
	} {
		t.Run(name, func(t *testing.T) {
			j := judge{
				Truth:           &Truth{Fault: "a hang", Ongoing: true, Pages: true, PageWithin: HabitDeadline(5 * time.Second)},
				Run:             &Run{Started: at(0), Began: at(10), Asked: at(19), Repaired: at(20), Recovered: at(21), Ended: at(30)},
				observation:     &observation{samples: []sample{}, notifications: c.messages},
				sidecarRestarts: []SidecarRestart{{At: at(c.wipe), Wipes: true}},
			}
			assert.ElementsMatch(t, c.want, slices.Collect(maps.Keys(j.run().errors)))
		})
	}
}
