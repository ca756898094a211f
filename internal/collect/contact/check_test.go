package contact

import (
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/kafka"
)

func TestSilenceOutlastsTheBrokerThatShowedIt(t *testing.T) {
	still := readings.Contact{State: readings.Responds, At: 2, StillSince: 1}
	asked, other := &node{id: 1, contact: still}, &node{id: 2, contact: still, offset: 7, offsetAt: 1}
	asked.contact.Quorum = readings.Hangs
	w := &Watcher{nodes: map[role]*node{asked.role: asked, other.role: other}}

	w.take(asked, nil, plan{}, &result{state: readings.Refuses, offset: kafka.UnknownOffset})
	assert.Empty(t, asked.contact.Quorum)
	assert.Equal(t, readings.Hangs, other.contact.Quorum)

	w.take(other, nil, plan{}, &result{state: readings.Responds, offset: 8})
	assert.Empty(t, other.contact.Quorum)
}

func TestLostConnectionKeepsTheSilenceOfTheControllers(t *testing.T) {
	var q quorum
	state := q.takeResponse(kerr.RequestTimedOut, "", time.Now())
	require.Equal(t, readings.Hangs, q.takeResponse(io.EOF, state, time.Now()))
	require.Equal(t, readings.Responds, q.takeResponse(nil, state, time.Now()))
}
