package replay

import (
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/serve/web"
)

// WebOptions returns the options of a server that responds like a sidecar of the given version, from the part of the recording that
// has been played.
func (r *Replay) WebOptions(version string) web.Options {
	const source = "recording"
	return web.Options{
		View:           r.Pipeline.View,
		Version:        version,
		ClusterName:    "demo",
		ClusterID:      func() string { return r.clusterID },
		MetadataSource: func() string { return source },
		GroupsSource:   source,
		Store:          r.store.Status,
		Commits:        r.Pipeline.AppendOffsets,
		Lag:            func() *lag.Tracker { return r.Lag },
		Now:            r.Now,
		Access:         web.Access{AnyLocalUser: true}, // the recording is public
	}
}
