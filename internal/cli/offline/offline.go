// Package offline serves a sidecar's queries from a cluster's log files. It replays the metadata log and
// __consumer_offsets through the sidecar's pipeline in memory, and calls the HTTP handler in process.
//
// The files do not show whether their last records are committed. Queries are evaluated as of the timestamp of the
// newest record.
package offline

import (
	"context"
	"fmt"
	"time"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/ask"
	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// Dirs names the broker or controller log directories to read, which may be copies.
type Dirs struct {
	// Metadata is __cluster_metadata-0, any other directory of metadata segments and snapshots, or a log directory that
	// contains the metadata log. If it is empty, only the groups are read.
	Metadata string
	// Offsets are __consumer_offsets-N directories, or log directories that contain them. If a partition has several
	// replicas, the most up-to-date one is read.
	Offsets []string
	// Rules applies to the groups in the files. It may be nil.
	Rules *grouprules.List
}

// Files serves the same queries as ask.Client, but from log files. It is safe for concurrent use.
type Files struct {
	// Notes are informational messages about the files. Damage holds the read errors, with exit codes. Results cover
	// only the readable records.
	Notes  []string
	Damage error
	// Newest is the timestamp of the newest record, which queries use as the current time.
	Newest time.Time

	client    *ask.Client
	brokerLog *api.BrokerLog // nil unless UseBrokerLog was called
	view      *pipeline.View
	commits   diagnose.CommitsFunc
	missing   []api.Missing
	// noMetadata is the error of the queries that need the metadata log, or nil if that log was read.
	noMetadata error
}

// Open reads the files, showing progress on out. It returns an error only if there is no usable data.
func Open(ctx context.Context, d Dirs, version string, out *display.Output) (*Files, error) {
	found, err := find(d)
	if err != nil {
		return nil, err
	}
	// New cannot fail without a store.
	p, _ := pipeline.New(pipeline.Options{
		NodeID: kafka.NoNode, Scope: pipeline.All, ClusterID: found.clusterID, Readings: readings.NewRegistry(kafka.NoNode),
	})
	r := &replay{Pipeline: p, progress: out.NewProgress(found.bytes)}
	unread, err := r.run(ctx, found)
	r.progress.Clear()
	if err != nil {
		return nil, err
	}
	findNewProducers(r.View(), found, r.newest)
	server, err := web.New(web.Options{
		View:           r.View,
		Version:        version,
		ClusterID:      func() string { return found.clusterID },
		MetadataSource: func() string { return "dir" },
		GroupsSource:   "dir",
		Access:         web.Access{AllowAnonymous: true},
		Commits:        r.AppendOffsets,
		GroupRules:     func() *grouprules.List { return d.Rules },
		Now:            r.now,
	})
	if err != nil {
		return nil, err
	}
	f := &Files{view: r.View(), commits: r.AppendOffsets, Newest: r.now()}
	diagnose.NewChecker(f.view, f.Newest, r.AppendOffsets, nil).UpdateIncidents(nil)
	f.Notes, f.Damage = classifyErrors(unread)
	switch {
	case len(d.Offsets) == 0:
		f.Notes = append(f.Notes, "groups are not shown without --offsets-dir")
	case found.metadata == nil:
		why := "--metadata-dir was not given"
		if d.Metadata != "" {
			why = "--metadata-dir has none (the broker uses ZooKeeper, or keeps that log in another directory)"
		}
		f.noMetadata = cli.Errorf(cli.BadUsage, "this query needs the metadata log, but %s", why)
		f.Notes = append(f.Notes, fmt.Sprintf("the metadata log was not read, because %s. Topics, brokers and hashes are "+
			"unknown, and the results cover only the %s of %s in --offsets-dir",
			why, humanize.Count(len(found.offsets), "partition"), kafka.OffsetsTopic))
	default:
		f.missing = unreadPartitions(f.view)
	}
	f.client, err = ask.InProcess(server)
	return f, err
}
