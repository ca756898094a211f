package rebalance

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
	metadatarecord "github.com/kraftside/kraftside/metadatalog/record"
)

// requireOrderIndependent checks that explanations do not depend on how the metadata log and __consumer_offsets are
// interleaved or batched. It replays the scenario in random interleavings, splitting metadata batches and merging group
// batches.
func (s *scenario) requireOrderIndependent(t *testing.T, runs int) {
	if s.limits != DefaultLimits {
		return // what the limits drop depends on the read order
	}
	want := s.replay(t, s.events)
	r := rand.New(rand.NewPCG(1, 2))
	for range runs {
		require.Equal(t, want, s.replay(t, shuffled(r, s.cut(r))))
	}
}

// replay plays events, advances the clock, and returns all explanations.
func (s *scenario) replay(t *testing.T, events []event) string {
	p := newPlayer(s.limits)
	for i := range events {
		p.play(t, &events[i], false)
	}
	p.play(t, &event{metadata: true, at: s.now + 3_600_000, first: s.next, messages: []metadatarecord.Message{&metadatarecord.NoOpRecord{}}}, false)
	return p.everything()
}

// shuffled randomly interleaves the metadata log events with the __consumer_offsets events.
func shuffled(r *rand.Rand, events []event) (out []event) {
	var logs [2][]event
	for _, e := range events {
		i := 0
		if e.metadata {
			i = 1
		}
		logs[i] = append(logs[i], e)
	}
	for len(logs[0])+len(logs[1]) > 0 {
		i := r.IntN(2)
		for n := 1 + r.IntN(4); n > 0 && len(logs[i]) > 0; n-- {
			out, logs[i] = append(out, logs[i][0]), logs[i][1:]
		}
	}
	return out
}

// cut returns the scenario's events with their batches randomly split and merged.
func (s *scenario) cut(r *rand.Rand) (out []event) {
	var held *event // group records to merge with the next batch
	for i := range s.events {
		e := s.events[i]
		switch {
		case e.metadata:
			out = append(out, cutMetadata(r, e)...)
		case held != nil:
			held.records = append(held.records, e.records...)
			e = *held
			fallthrough
		default:
			if held = nil; r.IntN(3) == 0 {
				e.records = append([]groups.Record(nil), e.records...)
				held = &e
				continue
			}
			out = append(out, e)
		}
	}
	if held != nil {
		out = append(out, *held)
	}
	return out
}

func cutMetadata(r *rand.Rand, e event) (out []event) {
	for !e.snapshot && len(e.messages) > 1 && r.IntN(2) == 0 {
		n := 1 + r.IntN(len(e.messages)-1)
		head := e
		head.messages = e.messages[:n]
		out = append(out, head)
		e.messages, e.first = e.messages[n:], e.first+kafka.Offset(n)
	}
	return append(out, e)
}

// requireLessCertain replays the scenario once per batch, with the offsets topic compacted up to the end of that batch,
// since Kafka cleans whole segments. Each epoch bump must get either the same explanation as from the full log or a
// less specific explanation.
func (s *scenario) requireLessCertain(t *testing.T) {
	s.requireLessCertainWhen(t, false)
	s.requireLessCertainWhen(t, true)
}

// requireLessCertainWhen does the work of requireLessCertain for a sidecar that loads the compacted log, or that was
// already following the partition.
func (s *scenario) requireLessCertainWhen(t *testing.T, following bool) {
	full := s.last(t, s.events, following)
	for _, e := range s.events {
		if e.metadata {
			continue
		}
		upTo := e.records[len(e.records)-1].Offset + 1
		for id, r := range s.last(t, compacted(s.events, upTo), following) {
			want := full[id]
			if following && want == nil && r.RecordsMissing {
				// The only remaining record of the epoch is a rewrite, which stands in for the missed rebalance.
				for _, original := range full {
					if original.Group == r.Group && original.Epoch == r.Epoch {
						want = original
					}
				}
			}
			require.NotNil(t, want, "compacted up to %d: %+v", upTo, r)
			for i := range r.Causes {
				c := &r.Causes[i]
				if c.Kind != Unknown {
					require.True(t, want.has(c), "compacted up to %d, offset %d: %+v\nwithout: %+v", upTo, id.Offset, c, want.Causes)
				}
			}
		}
	}
}

// last plays events and returns the resulting rebalances.
func (s *scenario) last(t *testing.T, events []event, following bool) map[ID]*Rebalance {
	p := newPlayer(s.limits)
	p.partition.SetFollowing(following)
	for i := range events {
		p.play(t, &events[i], false)
	}
	p.play(t, &event{metadata: true, at: s.now + 3_600_000, first: s.next, messages: []metadatarecord.Message{&metadatarecord.NoOpRecord{}}}, false)
	all := make(map[ID]*Rebalance)
	for group := range p.e.groups {
		for _, r := range p.e.Group(group) {
			all[r.ID] = r
		}
	}
	return all
}

// has reports whether r has a cause that matches c with at least the same confidence. A MemberTimedOut cause also
// matches if c is a MemberLeft cause and no record shows when the member was last alive.
func (r *Rebalance) has(c *Cause) bool {
	for i := range r.Causes {
		o := &r.Causes[i]
		left := c.Kind == MemberLeft && o.Kind == MemberTimedOut && strings.Contains(c.Reason, "no record shows")
		if (o.Kind == c.Kind || left) && o.Topic == c.Topic && o.Field == c.Field &&
			o.Partition == c.Partition && o.Member == c.Member &&
			(o.Confidence == c.Confidence || o.Confidence == Certain) {
			return true
		}
	}
	return false
}

// compacted simulates log compaction. Among the group records before offset upTo, it keeps only the last record of each
// key.
func compacted(events []event, upTo kafka.Offset) (out []event) {
	last := make(map[string]kafka.Offset)
	for _, e := range events {
		for _, r := range e.records {
			if r.Offset < upTo {
				last[string(r.Key)] = r.Offset
			}
		}
	}
	for _, e := range events {
		if !e.metadata {
			var left []groups.Record
			for _, r := range e.records {
				if r.Offset >= upTo || last[string(r.Key)] == r.Offset {
					left = append(left, r)
				}
			}
			e.records = left
		}
		out = append(out, e)
	}
	return out
}
