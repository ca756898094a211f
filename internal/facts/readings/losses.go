package readings

// Discarded describes the messages at the end of a leader's logs that the next leaders lack. Every count is a lower bound.
type Discarded struct {
	// Since is when the first election was noticed, and At the last.
	Since int64 `json:"since"`
	At    int64 `json:"at"`
	// Messages and Partitions are totals. Committed counts the messages that were below a high watermark.
	Messages   int64 `json:"messages"`
	Committed  int64 `json:"committed,omitempty"`
	Partitions int   `json:"partitions"`
	// Ranges lists the worst partitions, worst first.
	Ranges []DiscardedRange `json:"ranges"`
}

// DiscardedRange holds the offsets of one partition from First to Last, inclusive.
type DiscardedRange struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	First     int64  `json:"first"`
	Last      int64  `json:"last"`
	// Messages omits those that an idempotent producer is known to resend. Committed is as in Discarded.
	Messages  int64 `json:"messages"`
	Committed int64 `json:"committed,omitempty"`
	// MayBeUnclean is set unless the new leader is known to have been in sync.
	MayBeUnclean bool `json:"mayBeUnclean,omitempty"`
}

// DiscardedFor is how long Discarded is published after its last election, in milliseconds.
const DiscardedFor = 30 * 60_000

// DiscardedOf returns the largest loss that a broker's observers have seen, or nil unless that is recent.
func DiscardedOf(observers []Node, now int64) (lost *Discarded) {
	for i := range observers {
		if seen := observers[i].Discarded; seen != nil && (lost == nil || seen.Messages > lost.Messages) {
			lost = seen
		}
	}
	if lost == nil || now-lost.At > DiscardedFor {
		return nil
	}
	return lost
}
