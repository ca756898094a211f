package lag

import (
	"cmp"
	"context"
	"slices"

	"github.com/kraftside/kraftside/internal/kafka"
)

// Source answers for the partitions that a broker leads: from its disk, by asking it, or by asking
// the sidecar beside it. It is called on several goroutines. Sidecars send each other Question and
// Answer as JSON.
type Source func(ctx context.Context, leader kafka.NodeID, q *Question) (*Answer, error)

// Partition is a partition of a topic.
type Partition struct {
	Topic  string `json:"topic"`
	Number int32  `json:"partition"`
}

// Compare orders partitions by topic and number.
func (p Partition) Compare(o Partition) int {
	return cmp.Or(cmp.Compare(p.Topic, o.Topic), cmp.Compare(p.Number, o.Number))
}

// MaxLookups is how many a Question has at most.
const MaxLookups = 64

// Question is what a leader is asked.
type Question struct {
	Ends []Partition `json:"ends,omitempty"`
	// Lookups are of different partitions: ListOffsets takes each once.
	Lookups []Lookup `json:"lookups,omitempty"`
}

// Without is the question without some partitions.
func (q *Question) Without(these func(Partition) bool) *Question {
	return &Question{
		Ends:    slices.DeleteFunc(slices.Clone(q.Ends), these),
		Lookups: slices.DeleteFunc(slices.Clone(q.Lookups), func(l Lookup) bool { return these(l.Partition) }),
	}
}

// Answer may lack some of what was asked. That is asked again later.
type Answer struct {
	Ends  []End   `json:"ends,omitempty"`
	Found []Found `json:"found,omitempty"`
}

// End is where the log of a partition begins and ends.
type End struct {
	Partition
	Start int64 `json:"start"`
	End   int64 `json:"end"` // the high watermark
	// Age is how long ago End was so. It is no time, because the clocks of sidecars differ.
	Age int64 `json:"ageMs"`
	// Problem says why the other fields are not known.
	Problem string `json:"problem,omitempty"`
}

// Lookup asks for the first message from an offset on, and before End.
type Lookup struct {
	Partition
	Offset int64 `json:"offset"`
	End    int64 `json:"end"`
	// Guess is the timestamp at which a search begins.
	Guess int64 `json:"guess"`
	// Stuck asks whether transactions keep a reader there, and Size for the size of the log.
	Stuck bool `json:"stuck,omitempty"`
	Size  bool `json:"size,omitempty"`
}

// Found is the answer to a Lookup.
type Found struct {
	Partition
	// Offset is that of the message. It is beyond the one asked for where markers of transactions
	// come first, or compaction has left a gap; it is End if there is no message.
	Offset int64 `json:"offset"`
	// Its timestamp is between Earliest and Latest. Both are 0 if that is not known.
	Earliest int64 `json:"earliest"`
	Latest   int64 `json:"latest"`
	// Note is MayBeMarker, OpenTransaction or empty.
	Note  Note  `json:"note,omitempty"`
	Bytes int64 `json:"bytes,omitempty"`
	// Unfinished says that the time did not suffice, and that it is worth asking again.
	Unfinished bool `json:"unfinished,omitempty"`
}

// ShareOffset is how far a share group is in a partition (KIP-1226).
type ShareOffset struct {
	Partition
	At int64 // when the coordinator was asked
	// All before Start is done with. So is what was acknowledged last: Kafka stores a new start offset only with
	// the next acknowledgement.
	Start int64
	// Lag counts the records from Start on that are not; -1 before Kafka 4.2.
	Lag int64
}
