package sidecar

import (
	"context"
	"path/filepath"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/diskwatch"
	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/internal/platform/volume"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/kafka"
)

var _ = declare("the disk check", afterAnswer, func(s *Sidecar, _ context.Context) *schedule.Measurement {
	return s.newDiskWatcher().Measurement()
})

func (s *Sidecar) newDiskWatcher() *diskwatch.Watcher {
	c := diskwatch.Config{Node: s.node, Volumes: s.config.Volumes, View: s.View, Readings: s.readings, Broker: s.diskRequestors()}
	if c.Volumes == nil {
		c.Volumes = volume.Local{}
	}
	if s.node == kafka.NoNode {
		return diskwatch.New(c)
	}
	c.Dirs = s.localDirs()
	if s.location.Dir != "" {
		c.MetadataDir = c.Dirs[0]
	}
	return diskwatch.New(c)
}

// localDirs returns the local broker's log directories that are mounted, starting with the one that has the metadata log.
func (s *Sidecar) localDirs() (dirs []string) {
	if s.location.Dir != "" {
		dirs = append(dirs, filepath.Dir(s.location.Dir))
	}
	for _, dir := range s.config.Offsets.Dirs {
		if dir = filepath.Clean(dir); !slices.Contains(dirs, dir) {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

func (s *Sidecar) newDiskRefresher() *diskwatch.Refresher {
	return &diskwatch.Refresher{Broker: s.diskRequestors(), Readings: s.readings}
}

// diskRequestors returns nil if there is no connection to the brokers.
func (s *Sidecar) diskRequestors() func(kafka.NodeID) kmsg.Requestor {
	if s.clients.queries == nil {
		return nil
	}
	return s.queriedBroker
}

func (s *Sidecar) queriedBroker(id kafka.NodeID) kmsg.Requestor {
	return backpressure.Broker(s.clients.queries, id)
}
