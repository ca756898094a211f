package sidecar

import (
	"context"

	"github.com/kraftside/kraftside/internal/collect/hostwatch"
	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/kafka"
)

var _ = declare("the host check", afterAnswer, func(s *Sidecar, _ context.Context) *schedule.Measurement {
	isSimulated := s.config.Network != nil || s.config.Volumes != nil
	dirs := s.localDirs()
	if s.node == kafka.NoNode || isSimulated || len(dirs) == 0 { // without its directories, the broker may be on another host
		return nil
	}
	return (&hostwatch.Watcher{Node: s.node, Dirs: dirs, View: s.View, Readings: s.readings}).Measurement()
})
