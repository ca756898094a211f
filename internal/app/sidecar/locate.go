package sidecar

import (
	"context"
	"errors"
	"time"

	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
)

// errLocated stops a sidecar that started before the log directory existed. That directory identifies the local broker,
// so the sidecar restarts to pick up the broker's identity.
var errLocated = errors.New("the log directory is now available")

// locateInterval is how often the sidecar checks whether a missing log directory has appeared. A broker formats its
// disk on first start, and in a pod the broker starts after the sidecar.
const locateInterval = 2 * time.Second

// locate finds the local broker's metadata log directory, and reads the node ID and cluster ID from it.
func (s *Sidecar) locate() {
	s.node = s.config.NodeID
	if s.config.Metadata.Dir != "" {
		at, err := metadatalog.FindDirIn(s.config.Metadata.Dir, s.config.Offsets.Dirs...)
		if err != nil {
			s.locateErr = err
		} else {
			s.location = at
			if s.node == kafka.NoNode {
				s.node = at.NodeID
			}
			if at.ClusterID != "" {
				s.clusterID.Store(&at.ClusterID)
			}
		}
	}
	s.scope = pipeline.Scope(s.config.Groups.Scope)
	if s.scope == "" {
		s.scope = pipeline.All
		if s.node != kafka.NoNode {
			s.scope = pipeline.Local
		}
	}
}

// awaitLocation returns errLocated once a log directory that was missing at startup appears, or nil when ctx ends.
func (s *Sidecar) awaitLocation(ctx context.Context) error {
	for s.locateErr != nil {
		if pause.For(ctx, locateInterval) != nil {
			return nil
		}
		if _, err := metadatalog.FindDirIn(s.config.Metadata.Dir, s.config.Offsets.Dirs...); err == nil {
			return errLocated
		}
	}
	return nil
}
