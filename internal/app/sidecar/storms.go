package sidecar

import (
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/collect/stormwatch"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/kafka"
)

func (s *Sidecar) newStormWatcher() *stormwatch.Watcher {
	return &stormwatch.Watcher{View: s.View, Readings: s.readings, Source: s.tailSource}
}

// tailSource returns the source for the batch headers of a broker's partitions, or nil if this process may not read them.
func (s *Sidecar) tailSource(id kafka.NodeID) stormwatch.Source {
	switch {
	case !s.isOurs(id) || s.lag == nil:
		return nil
	case s.ends.disk != nil:
		return stormwatch.Disk{Reader: s.ends.disk, Dirs: s.offsetsDirs()}
	case s.config.Lag.FetchBatchHeaders:
		return stormwatch.Fetcher{Reader: s.endsReader(id), Broker: backpressure.Broker(s.clients.queries, id)}
	case id == s.node && (s.location.Dir != "" || len(s.config.Offsets.Dirs) > 0):
		return stormwatch.Disk{Reader: logends.NewDir(s.offsetsDirs()), Dirs: s.offsetsDirs()}
	}
	return nil
}
