package lag

import (
	"github.com/kraftside/kraftside/brokerconfig"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/kafka"
)

const (
	second = 1000
	minute = 60 * second
	hour   = 60 * minute

	// sameLook is within what two answers are taken for one look at an end offset. Its time comes as
	// an age, so it differs a little each time that it is told.
	sameLook = 250
)

// log is a partition that some group reads. All of them share it.
type log struct {
	Partition
	id        kafka.TopicID
	leader    kafka.NodeID
	gone      bool // the image has no such partition, or one of another topic of this name
	retention brokerconfig.Retention

	start   int64
	ends    timeline
	rate    float64 // of writing
	problem string  // of the last look

	// skew is what makes the timestamp of a new message the time at which it was seen to come.
	skew span
	// capacity is how many messages fit into retention.bytes; 0 if that is not known.
	capacity  int64
	checkedAt int64 // when both were found

	readAt   int64 // when a group last had an offset in it
	savedEnd int64
}

// place takes from the image who leads the partition. p is memory to work in.
func (l *log) place(img *image.MetadataImage, p *image.Partition) {
	topic, ok := img.Topics().ByName(l.Topic)
	l.gone = !ok || topic.ID() != l.id || !topic.Partition(l.Number, p)
	if l.leader = p.Leader; l.leader == kafka.NoNode {
		l.problem = "the partition has no leader"
	}
}

// configure takes the retention that applies now.
func (l *log) configure(r brokerconfig.Retention) {
	if r.Bytes != l.retention.Bytes {
		l.capacity, l.checkedAt = 0, 0
	}
	l.retention = r
}

// take notes what the leader said.
func (l *log) take(e *End, now int64) {
	if l.problem = e.Problem; e.Problem != "" || e.End < 0 {
		return
	}
	// A clock that was set back would keep all news out until it is there again.
	if len(l.ends) > 0 && l.ends.last().at > now+tolerance {
		l.ends = nil
	}
	at := now - max(e.Age, 0)
	if len(l.ends) == 0 || at > l.ends.last().at+sameLook {
		l.ends = l.ends.add(at, e.End)
		l.rate = l.ends.rate(rateWindow)
	}
	// The start is read at other times than the end. One beyond it may be of a deleted topic of this name.
	if e.Start <= e.End {
		l.start = e.Start
	}
	l.start = min(l.start, l.ends.last().end)
}
