package lag

import (
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/replay/pollreport"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
)

const (
	second = 1000
	minute = 60 * second
	hour   = 60 * minute

	// sameSampleWindow is the time within which two responses count as the same sample of an end offset. The sample
	// time is transmitted as an age, so it varies slightly between responses.
	sameSampleWindow = 250
)

// log holds the tracked state of a partition that at least one group consumes. All of those groups share it.
type log struct {
	Partition
	id        kafka.TopicID
	leader    kafka.NodeID
	gone      bool // the partition is no longer in the image, or the topic was re-created
	retention brokerconfig.Retention
	// transactions reports that the cluster has had a transactional producer. Otherwise no log holds a transaction.
	transactions bool
	hasBatches   bool // see Options.ReadsBatches

	start   int64
	ends    timeline
	rate    float64 // write rate, in messages per second
	problem string  // why the last poll failed
	// isAwaited is set while the leader has not responded to the last request for the end offset.
	isAwaited bool

	// skew is the correction to add to a new message's timestamp to get the time at which it was observed.
	skew    span
	hasSkew bool // whether skew has been measured
	// capacity is the number of messages that fit in retention.bytes, or 0 if unknown.
	capacity  int64
	checkedAt int64 // when skew and capacity were measured
	// logEnd is the leader's log end offset, as of the round in which it was requested. It is measured only while a committed offset
	// exceeds the high watermark.
	logEnd mark

	// samples holds the end offset in each of the last rounds. The other two fields are as of the latest one.
	samples      [keptRounds]mark
	sampledStart int64
	hadProblem   bool

	readAt   int64 // when a group last had a committed offset in this partition
	savedEnd int64
	// storedLosses holds, by group, the losses from before a restart that no read state has taken yet.
	storedLosses map[string]*loss
	// hasSavedLosses is set if the stored row has any losses.
	hasSavedLosses bool
}

// place updates the partition's leader from the metadata image. p is scratch space.
func (l *log) place(img *image.MetadataImage, p *image.Partition) {
	topic, ok := img.Topics().ByName(l.Topic)
	l.gone = !ok || topic.ID() != l.id || !topic.Partition(l.Number, p)
	if l.leader = p.Leader; l.leader == kafka.NoNode {
		l.problem = wording.LagNoLeader
	}
}

// configure applies the current retention settings.
func (l *log) configure(r brokerconfig.Retention) {
	if r.Bytes != l.retention.Bytes || r.Tiered != l.retention.Tiered {
		l.capacity, l.checkedAt = 0, 0
	}
	l.retention = r
}

// take records the offsets that the leader reported.
func (l *log) take(e *End, now int64) {
	if l.problem = e.Problem; e.Problem != "" || e.End < 0 {
		return
	}
	// If the clock was set back, every new sample would be rejected until the clock caught up.
	if len(l.ends) > 0 && l.ends.last().at > now+tolerance {
		l.ends = nil
	}
	at := now - max(e.Age, 0)
	if len(l.ends) == 0 || at > l.ends.last().at+sameSampleWindow {
		l.ends = l.ends.add(at, e.End)
		l.rate = l.ends.rate(rateWindow)
	}
	// The start and end offsets are read at different times. A start offset beyond the end may belong to a deleted
	// topic of the same name.
	if 0 <= e.Start && e.Start <= e.End {
		l.start = e.Start
	}
	l.start = min(l.start, l.ends.last().end)
}

// isOutdated reports whether the last end offset is too old to prove that group g has consumed everything. A request that is
// merely waiting for its turn in the request budget gets much longer than one that has failed.
func (l *log) isOutdated(g *group) bool {
	if l.isAwaited && l.problem == "" {
		return l.ends.last().at < g.at-pollreport.MaxAge.Milliseconds()
	}
	return l.ends.last().at < g.outdated
}
