package describe

import (
	"cmp"
	"time"

	"github.com/kraftside/kraftside/internal/logs/brokerlog"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// NamesGroup reports whether the event is about a group, rather than a topic, a partition or a host.
func NamesGroup(e *api.LogEvent) bool {
	return e.Topic == "" && e.Kind != string(brokerlog.AuthenticationFailed)
}

// Refusals returns a sentence for each of the latest refusals. l may be nil.
func Refusals(l *api.BrokerLog) (sentences []string) {
	for _, e := range cmp.Or(l, new(api.BrokerLog)).Events {
		if e.IsRefusal() && NamesGroup(&e) && len(sentences) < humanize.MaxListed {
			sentences = append(sentences, "At "+time.UnixMilli(int64(e.At)).UTC().Format(time.RFC3339)+", the broker logged: "+humanize.Name(e.Line))
		}
	}
	return sentences
}

// AddsTo reports whether the event says something that a group's rebalances, which are ordered newest first, do not.
func AddsTo(e *api.LogEvent, rebalances []api.Rebalance) bool {
	return e.IsRefusal() || len(rebalances) == 0 || rebalances[0].Polled != nil || e.At > rebalances[0].StartedAt+recordDelay
}

// recordDelay is how long after its record a line may be written, in milliseconds.
const recordDelay = 1000
