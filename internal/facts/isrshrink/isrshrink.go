// Package isrshrink remembers when leaders removed running followers from their ISRs. The metadata history omits that, because
// there can be a record per partition every few seconds. Nothing here is stored. Times are Unix milliseconds.
package isrshrink

import (
	"maps"
	"slices"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
)

// Link is the replication from a leader to a follower, over all partitions that they share.
type Link struct{ Leader, Follower kafka.NodeID }

// Series describes the latest shrinks of one link. A shrink stands for all partitions that the follower left before it rejoined one.
type Series struct {
	// Count is the number of shrinks from First to Last, each within QuietPeriod of the previous one. It is 0 if the leader has
	// been down since.
	Count       int
	First, Last int64
	// LastAlone is the time of the last shrink that left the leader as the only in-sync replica of a partition, or 0.
	// Topic and Partition identify that partition, or otherwise one of the last shrink.
	LastAlone int64
	Topic     string
	Partition int32

	hasRejoined bool
}

// QuietPeriod is how long a link must be stable for its next shrink to begin a new series.
const QuietPeriod = 10 * 60_000

// minInterval separates two shrinks. A leader checks its followers every replica.lag.time.max.ms / 2 (ReplicaManager.startup), which is
// 15 s by default, and the records of one check can interleave with expansions.
const minInterval = 5000

// maxLinks bounds the memory, and the cost of copying. It suffices for a fault of 4 among 256 brokers.
const maxLinks = 2048

// Log holds the latest series of each link whose follower has been running since. It is immutable.
type Log struct {
	// Since is the time from which the log is complete, or 0 if it has seen no update.
	Since int64
	Links map[Link]Series
}

// After returns the log after a metadata update.
func (l Log) After(d *delta.Delta) Log {
	at := d.Image().Provenance().AppendTime
	if d.IsSnapshot() || len(l.Links) > maxLinks {
		return Log{Since: at}
	}
	if l.Since == 0 {
		l.Since = at
	}
	u := update{Log: l, at: at, cluster: d.Image().Cluster()}
	var before, after image.Partition
	for s := range d.Sources() {
		if s.Partition >= 0 && read(d.Base(), &s, &before) && read(d.Image(), &s, &after) {
			u.compare(&s, &before, &after)
		}
	}
	if u.rejoined != nil || d.Base().Cluster() != u.cluster {
		u.reviewLinks()
	}
	return u.Log
}

func read(m *image.MetadataImage, s *delta.Source, p *image.Partition) bool {
	topic, exists := m.Topics().ByID(s.Topic.ID)
	return exists && topic.Partition(s.Partition, p)
}

// update builds the next Log, and copies the links when it first changes them.
type update struct {
	Log
	at       int64
	cluster  *image.ClusterImage
	isCopy   bool
	rejoined []kafka.NodeID
}

func (u *update) compare(s *delta.Source, before, after *image.Partition) {
	isByLeader := after.Leader == before.Leader && u.runs(after.Leader)
	for _, id := range after.Replicas {
		switch was, is := slices.Contains(before.Isr, id), slices.Contains(after.Isr, id); {
		case is && !was && !slices.Contains(u.rejoined, id):
			u.rejoined = append(u.rejoined, id)
		case was && !is && isByLeader && u.runs(id):
			u.shrink(Link{after.Leader, id}, s, len(after.Isr) == 1)
		}
	}
}

func (u *update) shrink(link Link, s *delta.Source, isAlone bool) {
	series, exists := u.Links[link]
	isNew := !exists || series.hasRejoined && u.at-series.Last >= minInterval
	if isNew {
		if series.Count == 0 || u.at-series.Last > QuietPeriod {
			series = Series{First: u.at}
		}
		series.Count++
		series.Last = u.at
	}
	if isAlone && series.LastAlone != series.Last || isNew && series.LastAlone == 0 {
		series.Topic = s.Topic.Name
		series.Partition = s.Partition
	}
	if isAlone {
		series.LastAlone = series.Last
	}
	series.hasRejoined = false
	u.set(link, series)
}

// reviewLinks applies the expansions, and the brokers that have stopped. An expansion counts for all links of its follower, because the
// partition may have changed its leader.
func (u *update) reviewLinks() {
	for link, series := range u.Links {
		if !u.runs(link.Follower) {
			u.copyLinks()
			delete(u.Links, link)
			continue
		}
		if !u.runs(link.Leader) {
			series.Count = 0
		}
		series.hasRejoined = series.hasRejoined || slices.Contains(u.rejoined, link.Follower)
		u.set(link, series)
	}
}

func (u *update) runs(id kafka.NodeID) bool {
	b, exists := u.cluster.Broker(id)
	return exists && !b.Fenced && !b.InControlledShutdown
}

func (u *update) set(link Link, series Series) {
	if u.Links[link] != series {
		u.copyLinks()
		u.Links[link] = series
	}
}

func (u *update) copyLinks() {
	if !u.isCopy {
		links := make(map[Link]Series, len(u.Links)+1)
		maps.Copy(links, u.Links)
		u.Links = links
		u.isCopy = true
	}
}
