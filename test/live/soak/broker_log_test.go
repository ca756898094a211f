//go:build e2e && linux

package soak

import (
	"bytes"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/logs/brokerlog"
)

// sessionExpiredAt reports whether any broker has logged that a member of a group timed out, within a second of the given time.
func (s *soak) sessionExpiredAt(group string, at time.Time) bool {
	return slices.ContainsFunc(s.BrokerIDs(), func(id int32) bool {
		log, err := os.ReadFile(s.ServerLog(id))
		return assert.NoError(s.t, err) && showsExpiry(log, group, at)
	})
}

// showsExpiry searches one log, which must be in the time zone of at.
func showsExpiry(log []byte, group string, at time.Time) (found bool) {
	_, zone := at.Zone()
	wallClock := at.Add(time.Duration(zone) * time.Second)
	p := brokerlog.Parser{Emit: func(e *brokerlog.Event) {
		isExpiry := e.Kind == brokerlog.SessionExpired && e.Group == group
		found = found || isExpiry && time.UnixMilli(e.At).Sub(wallClock).Abs() <= time.Second
	}}
	for line := range bytes.Lines(log) {
		p.Parse(line)
	}
	return found
}

func TestOnlyALoggedExpiryCounts(t *testing.T) {
	log := []byte("[2027-01-03 18:30:42,933] INFO [GroupCoordinator id=2 topic=__consumer_offsets partition=0] [GroupId service-consumer] " +
		"Member 1zn6odMbD1f41KW2Qfj_WA== fenced from the group because the member session expired. " +
		"(org.apache.kafka.coordinator.group.GroupMetadataManager)\n")
	at := time.Date(2027, 1, 3, 18, 30, 43, 0, time.FixedZone("CET", 3600))
	assert.True(t, showsExpiry(log, "service-consumer", at))
	assert.False(t, showsExpiry(log, "service-consumer", at.Add(-5*time.Second)))
	assert.False(t, showsExpiry(log, "service-classic", at))
}
