package sidecar

import (
	"context"

	"github.com/kraftside/kraftside/internal/collect/hostwatch"
	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/kafka"
)

var _ = declare("the host check", afterAnswer, func(s *Sidecar, _ context.Context) *schedule.Measurement {
	if !s.isOnBrokersHost() {
		return nil
	}
	return (&hostwatch.Watcher{Node: s.node, Dirs: s.localDirs(), View: s.View, Readings: s.readings}).Measurement()
})

// isOnBrokersHost reports false without the broker's directories, because the broker may then be on another host.
func (s *Sidecar) isOnBrokersHost() bool {
	isSimulated := s.config.Network != nil || s.config.Volumes != nil
	return s.node != kafka.NoNode && !isSimulated && len(s.localDirs()) > 0
}
