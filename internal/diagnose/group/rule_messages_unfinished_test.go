package group

import (
	"testing"
)

func TestMessagesUnfinished(t *testing.T) {
	const oneOf229 = "bgABAOQ="
	hold := func(metadata string, lag int64) func(*diagnosis) {
		return func(d *diagnosis) { d.offsets[0].Metadata = metadata; d.stall(0, lag, 10*minute) }
	}
	stuck := []string{"critical stuck"}
	testRule(t, "messagesUnfinished", cases{
		"one message is unfinished":   {hold(oneOf229, 231), []string{"warning messagesUnfinished"}},
		"the application has stopped": {hold(oneOf229, 5000), stuck},
		"the application has just hung": {func(d *diagnosis) {
			hold(oneOf229, 400)(d)
			d.offsets[0].CommitTimestamp, d.lag.Partitions[0].WriteRate = now-3*minute, 1
		}, stuck},
		"the metadata exceeds the log":    {hold(oneOf229, 20), stuck},
		"the metadata has another format": {hold("host-1", 231), stuck},
	})
}
