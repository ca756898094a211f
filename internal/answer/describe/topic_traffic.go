package describe

import (
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/web/api"
)

func isTrafficKnown(t *api.TopicTraffic) bool {
	return t != nil && t.MessagesPerSecond != nil && t.LastWriteMinAgeMs != nil
}

// LastWrite returns a phrase such as "within 20 s", "about 5 min ago", "none in 3 h" or "unknown". Its wording may change.
// t may be nil.
func LastWrite(t *api.TopicTraffic) string {
	const recent, precision = 30_000, 60_000
	if !isTrafficKnown(t) {
		return "unknown"
	}
	least := *t.LastWriteMinAgeMs
	if t.LastWriteMaxAgeMs == nil {
		return "none in " + humanize.Seconds(least)
	}
	switch most := *t.LastWriteMaxAgeMs; {
	case least < recent:
		return "within " + humanize.Seconds((most+999)/1000*1000)
	case most-least <= max(precision, least/4):
		return "about " + humanize.Seconds(least) + " ago"
	}
	return "at least " + humanize.Seconds(least) + " ago"
}

// describeTraffic returns a sentence about a topic that has just been named. t is nil if the instance reads no log end offsets.
func describeTraffic(t *api.TopicTraffic) string {
	const unknown = "Whether it receives messages is not known"
	switch {
	case t == nil:
		return unknown + "."
	case !isTrafficKnown(t):
		return unknown + ": " + humanize.Escape(t.Problem) + "."
	case t.SampleMs > 0 && t.LastWriteMaxAgeMs == nil:
		return "It received no message in a sample of " + humanize.Seconds(t.SampleMs) + ". Only a running kraftside learns what is usual."
	case t.SampleMs > 0:
		return "It received " + wording.MessageRate(*t.MessagesPerSecond) + " in a sample of " + humanize.Seconds(t.SampleMs) + "."
	case t.LastWriteMaxAgeMs == nil:
		return "It has received no message for at least " + humanize.Seconds(*t.LastWriteMinAgeMs) + "."
	case *t.MessagesPerSecond == 0:
		return "Its last write was " + LastWrite(t) + "."
	}
	return "It has been receiving " + wording.MessageRate(*t.MessagesPerSecond) + ", and its last write was " + LastWrite(t) + "."
}
