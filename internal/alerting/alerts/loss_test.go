package alerts

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func (p *pair) setRetention(d time.Duration) {
	p.metadata(fmt.Sprintf(`ConfigRecord {"resourceType":2,"resourceName":"orders","name":"retention.ms","value":"%d"}`, d.Milliseconds()))
}

// deleteBacklog deletes messages that the reader has not consumed. The reader resumes a minute later.
func (p *pair) deleteBacklog() {
	p.reader.Rate = 0
	p.run(20 * time.Second)
	orders := p.Logs["orders"]
	orders.Start = p.reader.Committed + 100
	p.run(time.Minute)
	p.reader.GoTo(orders.Start)
	p.reader.Rate = 100
}

var lossAlert = []string{"firing messagesLost as messagesLost", "resolved messagesLost as messagesLost"}

func TestLossKeepsItsCauseAndEnds(t *testing.T) {
	simulatePair(t, func(p *pair) {
		const cause = `retention.ms`
		p.Logs["orders"].Clock = -5 * time.Minute // the timestamps are older than the lowered retention, but not than the usual one
		p.setRetention(24 * time.Hour)
		p.run(10 * time.Minute)
		p.setRetention(2 * time.Minute)
		p.deleteBacklog()
		p.setRetention(24 * time.Hour)
		p.run(5 * time.Minute)
		require.Equal(t, lossAlert[:1], p.received)
		require.Contains(t, p.lastEvidence, cause)

		p.run(7 * time.Minute)
		require.Equal(t, lossAlert, p.received)
		require.Contains(t, p.lastEvidence, cause)
		require.NotContains(t, p.lastEvidence, "timestamps")

		p.run(2 * time.Hour)
		require.Equal(t, lossAlert, p.received, "the loss is sent once")
		incidents := p.sidecars[1].incidents.Of("g")
		require.Equal(t, []any{"messagesLost", "settingChanged"}, []any{incidents[0].Peak.Kind, incidents[0].Peak.Cause})

		p.deleteBacklog()
		p.run(5 * time.Minute)
		require.Equal(t, lossAlert[:1], p.received[2:], "a new loss is sent too")
		require.Contains(t, p.lastText, "100 messages", "the earlier loss does not count")
		require.NotContains(t, p.lastEvidence, "retention.ms of", "the change was reverted before these messages were written")
	})
}

func TestLossIsSentHoweverLongTheWait(t *testing.T) {
	simulatePair(t, func(p *pair) {
		p.rules.Config.For, p.rules.Config.IsForExplicit = time.Hour, true
		p.deleteBacklog()
		p.run(15 * time.Minute)
		require.Equal(t, lossAlert, p.received)
	})
}
