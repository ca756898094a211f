// Package traffic follows the high watermarks of all topics, and holds each topic's baseline. Times are Unix milliseconds.
package traffic

import (
	"strings"
	"sync"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/kafka"
)

const (
	second = 1000
	minute = 60 * second
	hour   = 60 * minute
)

// These limit the memory. Further topics are not watched.
const (
	maxTopics     = 200_000
	maxPartitions = 2_000_000
)

// Watermarks holds the high watermarks of the partitions that one broker leads. Sidecars exchange it as CBOR.
type Watermarks struct {
	// Age is how many milliseconds ago the oldest of them was sampled. An age needs no synchronized clocks.
	Age    int64             `cbor:"1,keyasint,omitempty"`
	Topics []TopicWatermarks `cbor:"2,keyasint,omitempty"`
}

// TopicWatermarks is the part of Watermarks for one topic.
type TopicWatermarks struct {
	ID kafka.TopicID `cbor:"1,keyasint"`
	// Ends alternates between a partition number and its high watermark.
	Ends []int64 `cbor:"2,keyasint,omitempty"`
	// IsDenied is set if the principal may not describe the topic.
	IsDenied bool `cbor:"3,keyasint,omitempty"`
}

// Registry holds the traffic of all topics. It is safe for concurrent use. The methods that only read accept a nil Registry.
type Registry struct {
	mu         sync.Mutex
	topics     map[string]*topic
	partitions int
	// maxAge is the age up to which a reading is current. It is 0 before the first round.
	maxAge int64
	// notable is the result of Notable as of the last round.
	notable []Status
	deleted []string // the topics whose rows must be deleted
}

// topic is the state of one topic name, which outlasts a re-creation.
type topic struct {
	row
	// ends holds each partition's high watermark, or -1, and writtenAt when it last changed, in Unix seconds. Both are nil until the
	// first reading of this process.
	ends      []int64
	writtenAt []uint32

	// These describe the readings since the last one that covered all partitions.
	messages  int64
	hasGaps   bool // a partition had no earlier high watermark
	numRead   int32
	sampledAt int64

	problem   Problem
	isNotable bool
	saveAt    int64 // when the row is due to be stored
}

// row is the part of a topic that is stored and copied to peers.
type row struct {
	ID kafka.TopicID `cbor:"1,keyasint"`
	// Sum is the sum of the high watermarks at the last reading.
	Sum      int64            `cbor:"2,keyasint,omitempty"`
	Baseline baseline.Traffic `cbor:"3,keyasint"`
}

// NewRegistry returns an empty Registry.
func NewRegistry() *Registry { return &Registry{topics: make(map[string]*topic)} }

// Add takes a leader's response in the current round. It ignores the partitions that the image does not show the broker to lead.
func (r *Registry) Add(topics *image.TopicsImage, leader kafka.NodeID, w *Watermarks, now int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	at := now - max(w.Age, 0)
	for i := range w.Topics {
		read := &w.Topics[i]
		described, exists := topics.ByID(read.ID)
		if !exists {
			continue
		}
		t := r.entry(described, now)
		if t == nil {
			continue
		}
		if read.IsDenied {
			t.problem = Denied
		}
		for pair := read.Ends; len(pair) >= 2; pair = pair[2:] {
			number, end := pair[0], pair[1]
			if isValid := 0 <= number && number < int64(len(t.ends)) && end >= 0; !isValid {
				continue
			}
			if current, exists := described.Leader(int32(number)); exists && current == leader {
				t.take(number, end, at)
			}
		}
	}
}

// entry returns the state of a topic with room for all its partitions, or nil if that exceeds the limits.
func (r *Registry) entry(described image.Topic, now int64) *topic {
	t := r.topics[described.Name()]
	if t == nil {
		if len(r.topics) >= maxTopics {
			return nil
		}
		t = &topic{ID: described.ID()}
		r.topics[strings.Clone(described.Name())] = t
	}
	if t.ID != described.ID() { // its offsets start over, and its producers are expected to continue
		r.dropPartitions(t, now)
		t.ID, t.Sum = described.ID(), 0
	}
	added := described.NumPartitions() - len(t.ends)
	if added <= 0 {
		return t
	}
	if r.partitions+added > maxPartitions {
		return nil
	}
	r.partitions += added
	first := int64(0) // a partition that was added later began empty
	if t.ends == nil {
		first = -1
	}
	known := len(t.ends)
	t.ends = append(make([]int64, 0, known+added), t.ends...)[:known+added]
	t.writtenAt = append(make([]uint32, 0, known+added), t.writtenAt...)[:known+added]
	for i := known; i < len(t.ends); i++ {
		t.ends[i] = first
	}
	return t
}

func (t *topic) take(number, end, at int64) {
	switch previous := t.ends[number]; {
	case previous < 0:
		t.hasGaps = true
	case end > previous: // a new leader's high watermark may be lower at first
		t.messages += end - previous
		t.writtenAt[number] = toSeconds(at)
	}
	t.ends[number] = end
	if t.numRead == 0 || at < t.sampledAt {
		t.sampledAt = at
	}
	t.numRead++
}

// Round describes a round of readings that has ended.
type Round struct {
	Topics *image.TopicsImage
	Now    int64
	// Interval is the time until the next round.
	Interval int64
	// IsBlocked reports whether any of a topic's partitions is offline or below min.insync.replicas.
	IsBlocked func(image.Topic) bool
	// MaxSilence returns a topic's objective, or 0.
	MaxSilence func(topic string) int64
}

// EndRound passes the readings to the baselines of the topics of which every partition was read.
func (r *Registry) EndRound(round Round) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.maxAge = 3*round.Interval + 15*second
	r.notable = nil
	var current *topic
	spread := func(since int64) int32 { return current.spreadSince(since) }
	for name, t := range r.topics {
		described, exists := round.Topics.ByName(name)
		if !exists {
			r.forget(name, t, round.Now)
			continue
		}
		current = t
		isComplete := t.ID == described.ID() && int(t.numRead) == described.NumPartitions()
		switch {
		case round.IsBlocked(described):
			t.Baseline.Block(round.Now)
			t.problem = Blocked
		case isComplete:
			t.learn(spread)
		}
		t.numRead = 0
		isNotable := t.problem != Blocked && t.mayHaveProblem(name, round.MaxSilence)
		if isNotable {
			r.notable = append(r.notable, t.status(name, r.maxAge))
		}
		if isNotable && !t.isNotable { // a crash must not lose when the problem began
			t.saveAt = 1
		}
		t.isNotable = isNotable
	}
}

func (t *topic) learn(spread func(int64) int32) {
	var sum int64
	for _, end := range t.ends {
		sum += end
	}
	if t.hasGaps { // only the sum has outlasted a restart
		t.messages = max(sum-t.Sum, 0)
	}
	t.Baseline.Read(baseline.Reading{At: t.sampledAt, Messages: t.messages, IsEmpty: sum == 0, Spread: spread})
	if t.hasGaps {
		t.Baseline.Rates.Skip() // it is not known which partitions were written
	}
	t.Sum, t.messages, t.hasGaps, t.problem = sum, 0, false, ""
}

// keptAfterDeletion is how long the baseline of a deleted topic waits for its re-creation.
const keptAfterDeletion = 15 * minute

func (r *Registry) forget(name string, t *topic, now int64) {
	r.dropPartitions(t, now)
	if t.Baseline.WrittenAt == 0 || now-t.Baseline.ReadAt >= keptAfterDeletion {
		delete(r.topics, name)
		r.deleted = append(r.deleted, name)
	}
}

// dropPartitions discards the readings of a topic that has been deleted.
func (r *Registry) dropPartitions(t *topic, now int64) {
	if t.ends != nil && now-t.Baseline.ReadAt <= r.maxAge {
		t.Baseline.Delete(now)
	}
	r.partitions -= len(t.ends)
	t.ends, t.writtenAt, t.numRead = nil, nil, 0
}

// toSeconds rounds a time up to Unix seconds.
func toSeconds(at int64) uint32 { return uint32((at + second - 1) / second) }

// spreadSince counts the partitions that have been written after a time.
func (t *topic) spreadSince(since int64) (count int32) {
	for _, at := range t.writtenAt {
		if at > toSeconds(since) {
			count++
		}
	}
	return count
}

// idleSince returns the partitions that have not been written after a time.
func (t *topic) idleSince(since int64) (idle []int32) {
	for number, at := range t.writtenAt {
		if at <= toSeconds(since) {
			idle = append(idle, int32(number))
		}
	}
	return idle
}
