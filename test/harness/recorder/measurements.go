//go:build unix

package recorder

import (
	"context"
	"time"

	"github.com/kraftside/kraftside/internal/app/demo/recording"
	"github.com/kraftside/kraftside/internal/collect/batchwatch"
	"github.com/kraftside/kraftside/internal/collect/hostwatch"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

type signalSource struct {
	broker kafka.NodeID
	origin signals.Origin
}

// watchHosts adds the signals that a sidecar beside each broker would measure. The brokers run on this host.
func (r *Recorder) watchHosts(ctx context.Context) {
	var all []*schedule.Measurement
	view, registry := r.sidecar.View, r.sidecar.View().Readings
	for _, id := range r.cluster.BrokerIDs() {
		dirs := r.cluster.LogDirs(id)
		host := &hostwatch.Watcher{Node: kafka.NodeID(id), Dirs: dirs, View: view, Readings: registry}
		batches := &batchwatch.Watcher{Node: kafka.NodeID(id), Dirs: dirs, Reader: logends.NewDir(dirs), View: view, Readings: registry}
		all = append(all, host.Measurement(), batches.Measurement())
	}
	for pause.For(ctx, all[0].Every()) == nil {
		for _, m := range all {
			m.Take(ctx)
		}
	}
}

// noteReadings records the new readings of the brokers' signals and disks.
func (r *Recorder) noteReadings(v *pipeline.View) {
	for _, n := range v.Readings.Reports(time.Now().UnixMilli())[0].Nodes {
		for _, reading := range n.Signals {
			if source := (signalSource{n.ID, reading.Origin}); reading.At > r.measuredAt[source] {
				r.measuredAt[source] = reading.At
				r.note(recording.Response{Kind: recording.Signals, Broker: n.ID}, nil, reading)
			}
		}
		if n.Disks != nil {
			r.note(recording.Response{Kind: recording.Disks, Broker: n.ID}, nil, n.Disks)
		}
	}
}

// noteTraffic records the high watermarks of all partitions. It omits a round in which a broker has failed.
func (r *Recorder) noteTraffic(ctx context.Context) {
	topics := r.sidecar.View().Image.Topics()
	var names []string // without names, kadm omits the internal topics
	for t := range topics.All() {
		names = append(names, t.Name())
	}
	ends, err := r.cluster.Admin().ListEndOffsets(ctx, names...)
	if err != nil {
		return
	}
	byLeader := make(map[kafka.NodeID]*traffic.Watermarks)
	for _, t := range topics.Sorted() {
		for number, p := range t.Partitions() {
			end, isListed := ends.Lookup(t.Name(), number)
			if !isListed || end.Err != nil {
				continue
			}
			if byLeader[p.Leader] == nil {
				byLeader[p.Leader] = new(traffic.Watermarks)
			}
			read := byLeader[p.Leader]
			read.Topics = append(read.Topics, traffic.TopicWatermarks{ID: t.ID(), Ends: []int64{int64(number), end.Offset}})
		}
	}
	r.note(recording.Response{Kind: recording.Traffic}, nil, byLeader)
}
