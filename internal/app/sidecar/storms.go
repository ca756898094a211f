package sidecar

import (
	"context"

	"github.com/kraftside/kraftside/internal/collect/batchheaders"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/internal/collect/stormwatch"
	"github.com/kraftside/kraftside/kafka"
)

var _ = declare("the producer ID storm check", afterAnswer, func(s *Sidecar, _ context.Context) *schedule.Measurement {
	return (&stormwatch.Watcher{View: s.View, Readings: s.readings, Source: s.tailSource}).Measurement()
})

// tailSource returns the source for the batch headers of a broker's partitions, or nil if this process may not read them.
func (s *Sidecar) tailSource(id kafka.NodeID) batchheaders.Source {
	switch {
	case !s.isOurs(id) || s.lag == nil:
		return nil
	case s.ends.disk != nil:
		return batchheaders.Disk{Reader: s.recentReader(id), Dirs: s.offsetsDirs()}
	case s.config.Lag.FetchBatchHeaders:
		return batchheaders.Fetcher{Reader: s.recentReader(id), Broker: s.queriedBroker(id)}
	case id == s.node && len(s.localDirs()) > 0:
		return batchheaders.Disk{Reader: logends.NewDir(s.offsetsDirs()), Dirs: s.offsetsDirs()}
	}
	return nil
}
