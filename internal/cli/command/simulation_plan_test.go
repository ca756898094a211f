package command

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/rebalance"
)

// simPlan describes how one seed transforms and replays a recording. All of its choices are random.
type simPlan struct {
	rand      *rand.Rand
	recording *simRecording
	logs      simLogs
	// notes describe the plan in a failure message.
	notes []string

	// files runs the offline commands on a copy of the logs, instead of a sidecar.
	files bool
	// metadataEnd is how many batches of logs.metadata can be read. offsetsEnd is the same for each partition.
	metadataEnd int
	offsetsEnd  map[int32]int
	// reduced is set if input is missing or limits are small.
	reduced bool
	// skewed is set if the clocks of the controllers and the coordinators disagree.
	skewed bool

	// start is the true time at which the sidecar starts, in Unix milliseconds, and step the most that passes
	// between two polls. stall is the probability that a poll of a log returns nothing.
	start, step int64
	stall       float64
	// ownSkew is added to the true time to get the sidecar's clock.
	ownSkew  time.Duration
	restarts int
	maxAge   time.Duration
}

func (p *simPlan) notef(format string, args ...any) {
	p.notes = append(p.notes, fmt.Sprintf(format, args...))
}

func (p *simPlan) oneIn(n int) bool { return p.rand.IntN(n) == 0 }

func oneOf[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

// fullPlan returns a plan that reads the whole recording unchanged.
func fullPlan(recording *simRecording, seed uint64) *simPlan {
	p := &simPlan{
		rand: rand.New(rand.NewPCG(seed, 0)), recording: recording, step: 1,
		logs:        simLogs{metadata: recording.metadata, offsets: make(map[int32][]simBatch)},
		metadataEnd: len(recording.metadata), offsetsEnd: make(map[int32]int),
	}
	for number, log := range recording.offsets {
		p.logs.offsets[number], p.offsetsEnd[number] = log, len(log)
	}
	return p
}

// drawPlan returns the random plan for seed, and overrides the default limits until the test ends.
func drawPlan(t *testing.T, recordings []*simRecording, seed uint64) *simPlan {
	p := fullPlan(recordings[seed%uint64(len(recordings))], seed)
	p.notef("recording %s", p.recording.name)
	if p.files = p.oneIn(6); p.files {
		p.notef("offline commands")
	}
	whole := p.oneIn(6)
	p.drawMetadata(whole)
	for _, number := range p.logs.partitions() {
		p.drawPartition(number, whole)
	}
	if !whole && p.oneIn(4) {
		p.drawSkew()
	}
	if !whole && p.oneIn(3) {
		p.drawLimits(t)
	}
	if !p.files {
		p.drawSchedule()
	}
	return p
}

func (p *simPlan) drawMetadata(whole bool) {
	log := p.logs.metadata
	if !whole && p.oneIn(2) {
		// The sidecar starts from a snapshot, or falls so far behind that it is sent one.
		i := p.rand.IntN(len(log))
		if s := p.recording.snapshots[i]; s.snapshot != nil {
			kept := oneOf(p.rand, 0, p.rand.IntN(i+1))
			log, p.reduced = slices.Concat(log[:kept], []simBatch{s}, log[i+1:]), true
			p.notef("metadata: %d batches, then a snapshot up to offset %d", kept, s.LastOffset())
		}
	}
	end := len(log)
	if !whole && p.oneIn(3) {
		end, p.reduced = 1+p.rand.IntN(len(log)), true
		p.notef("metadata: ends at offset %d", log[end-1].LastOffset())
	}
	readable := log[:end]
	if p.oneIn(3) {
		readable = splitBatches(p.rand, readable, func(_, _ *recordbatch.Record) bool { return true })
		p.notef("metadata: batches split")
	}
	p.logs.metadata, p.metadataEnd = slices.Concat(readable, log[end:]), len(readable)
}

func (p *simPlan) drawPartition(number int32, whole bool) {
	log := p.logs.offsets[number]
	switch {
	case whole:
	case p.oneIn(3):
		n, expired := 1+p.rand.IntN(len(log)), p.oneIn(2)
		p.notef("partition %d: compacted up to offset %d, tombstones removed: %t", number, log[n-1].LastOffset(),
			expired)
		log, p.reduced = compactLog(log, n, expired), true
	case p.oneIn(5):
		log, p.reduced = log[p.rand.IntN(len(log)):], true
		p.notef("partition %d: starts at offset %d", number, log[0].BaseOffset)
	}
	if p.oneIn(3) {
		// A coordinator never splits an operation, and all records of an operation have one timestamp.
		log = splitBatches(p.rand, joinBatches(p.rand, log), func(a, b *recordbatch.Record) bool {
			return a.Timestamp != b.Timestamp
		})
		p.notef("partition %d: batches joined and split", number)
	}
	end := len(log)
	if !whole && end > 0 && p.oneIn(4) {
		end, p.reduced = p.rand.IntN(end), true
		p.notef("partition %d: ends before offset %d", number, log[end].BaseOffset)
	}
	p.logs.offsets[number], p.offsetsEnd[number] = log, end
}

// skew returns a random clock error in milliseconds, of either sign and up to a day.
func (p *simPlan) skew() int64 {
	most := oneOf(p.rand, rebalance.Skew*time.Millisecond, time.Minute, 24*time.Hour).Milliseconds()
	return p.rand.Int64N(2*most) - most
}

func (p *simPlan) drawSkew() {
	p.skewed = true
	by := p.skew()
	p.logs.metadata = shiftClock(p.logs.metadata, 0, by)
	p.notef("controller clock: off by %d ms", by)
	for _, number := range p.logs.partitions() {
		// The clock of a coordinator is stepped, or the coordinator moves to a broker with another clock.
		if log := p.logs.offsets[number]; len(log) > 0 && p.oneIn(2) {
			from, by := p.rand.IntN(len(log)), p.skew()
			p.logs.offsets[number] = shiftClock(log, from, by)
			p.notef("partition %d: clock steps by %d ms at offset %d", number, by, log[from].BaseOffset)
		}
	}
}

func (p *simPlan) drawLimits(t *testing.T) {
	explainer, past, changes := rebalance.DefaultLimits, history.DefaultPast, history.DefaultLimits
	t.Cleanup(func() { rebalance.DefaultLimits, history.DefaultPast, history.DefaultLimits = explainer, past, changes })
	r, h, c := &rebalance.DefaultLimits, &history.DefaultPast, &history.DefaultLimits
	for _, limit := range []*int{&r.Rebalances, &r.PerGroup, &r.Members, &r.Undecided, &r.Causes, &h.Images, &h.Touches, &c.Entries, &c.Changes, &c.All} {
		if p.oneIn(2) {
			*limit = 1 + p.rand.IntN(8)
		}
	}
	p.maxAge, p.reduced = oneOf(p.rand, 0, 0, time.Second, time.Minute), true
	p.notef("limits: %+v, past %+v, changes %+v, max age %v", *r, *h, *c, p.maxAge)
}

func (p *simPlan) drawSchedule() {
	first, last := p.recording.span()
	p.start = oneOf(p.rand, first, first+p.rand.Int64N(last-first+1), last)
	p.step, p.stall = oneOf[int64](p.rand, 1000, 10_000, 200_000), oneOf(p.rand, 0, 0.5, 0.95)
	p.restarts = oneOf(p.rand, 0, 0, 1, 4)
	if p.oneIn(4) {
		p.ownSkew = time.Duration(p.skew()) * time.Millisecond
	}
	p.notef("sidecar: starts after %d ms, polls within %d ms, stalls %.2f, about %d restarts, clock off by %v",
		p.start-first, p.step, p.stall, p.restarts, p.ownSkew)
}

// readable returns the logs, each truncated at the end position that the plan chose.
func (p *simPlan) readable() *simLogs {
	l := &simLogs{metadata: p.logs.metadata[:p.metadataEnd], offsets: make(map[int32][]simBatch)}
	for number, log := range p.logs.offsets {
		l.offsets[number] = log[:p.offsetsEnd[number]]
	}
	return l
}
