package group

import (
	facts "github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/stretchr/testify/assert"
	"testing"
)

func TestEveryLogSignHasANextStep(t *testing.T) {
	for _, sign := range logSigns {
		for _, kind := range sign.kinds {
			assert.NotEmpty(t, sign.advise(&facts.Event{Kind: kind}, new(facts.Facts)), kind)
		}
	}
}

func TestReadLogAlone(t *testing.T) {
	lasting := func(kind facts.Kind) facts.Event { return facts.Event{Kind: kind, Count: 9, Repeats: true, Offset: -1} }
	ended := func(kind facts.Kind) facts.Event { return facts.Event{Kind: kind, Count: 9, Offset: -1} }
	atOffset := func(count int64) facts.Event {
		return facts.Event{Kind: facts.Undecodable, Count: count, IsFinal: true, Topic: "orders", Partition: 1, Offset: 7}
	}
	for name, c := range map[string]struct {
		events   []facts.Event
		reported string
		lasts    bool
	}{
		"a crash from a failed call": {
			[]facts.Event{{Kind: facts.DependencyFailed, Count: 1, IsCrash: true, IsFinal: true, Offset: -1}}, "an uncaught error from a failed call", true,
		},
		"a cause and its effect":      {[]facts.Event{lasting(facts.Unreachable), lasting(facts.AuthenticationFailed)}, "a failed SASL authentication", true},
		"an old and a current error":  {[]facts.Event{ended(facts.AuthenticationFailed), lasting(facts.Throttled)}, "throttling by the brokers", true},
		"only an old error":           {[]facts.Event{ended(facts.TLSFailed)}, "a failed TLS handshake with a broker", false},
		"a retried message":           {[]facts.Event{atOffset(9)}, "a decoding error at offset 7 of orders-1", true},
		"a message that may be past":  {[]facts.Event{atOffset(1)}, "", false},
		"routine entries":             {[]facts.Event{lasting(facts.Seek), lasting(facts.OffsetReset), ended(facts.Paused)}, "", false},
		"an error of the application": {[]facts.Event{lasting(facts.DependencyFailed)}, "a repeating error or warning", true},
	} {
		got := ReadLogAlone(&facts.Facts{Events: c.events})
		assert.Equal(t, []any{c.reported, c.lasts, c.lasts}, []any{got.Reported, got.Lasts, got.Next != ""}, name)
	}
}
