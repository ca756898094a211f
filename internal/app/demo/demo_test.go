package demo

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/app/demo/recording"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/store"
	"github.com/kraftside/kraftside/test/harness/sampling"
	"github.com/kraftside/kraftside/topichash"
)

// open returns a recording with all types of groups and many rebalances, which the embedded recording lacks.
func open(t *testing.T) *Recording {
	archive, err := os.ReadFile("../../../test/harness/recorded/testdata/six-groups.zip")
	require.NoError(t, err)
	r, err := Read(archive)
	require.NoError(t, err)
	return r
}

// play plays the whole recording and returns its summary and output, with times in UTC.
func play(t *testing.T, r *Recording, o Options) (Summary, string) {
	var text bytes.Buffer
	if o.Out == nil {
		o.Out = &display.Output{}
	}
	o.Out.Out = &text
	p, err := New(r, o)
	require.NoError(t, err)
	s, err := p.Play(t.Context())
	require.NoError(t, err)
	require.NoError(t, p.Close())
	return s, text.String()
}

// TestSixGroups checks the player's output, the causes of each rebalance, and the sequence of each group's verdicts.
func TestSixGroups(t *testing.T) {
	var verdicts sequences
	var last *pipeline.View
	_, text := play(t, open(t), Options{onView: func(v *pipeline.View) {
		verdicts.add(v)
		last = v
	}})
	datadriven.RunTest(t, "testdata/six-groups", func(t *testing.T, d *datadriven.TestData) string {
		return map[string]string{"play": text, "causes": causes(last), "verdicts": verdicts.String()}[d.Cmd]
	})
}

// causes lists the causes and triggers of all rebalances, with the records that they cite.
func causes(v *pipeline.View) string {
	records := func(evidence []rebalance.Evidence) (all []string) {
		for _, e := range evidence {
			all = append(all, fmt.Sprint(e.Log, " ", e.Offset))
		}
		return all
	}
	var b strings.Builder
	for g := range v.GroupsFrom("") {
		for _, r := range v.Rebalances(g.ID) {
			fmt.Fprintf(&b, "%s, epoch %d\n", r.Group, r.Epoch)
			for _, c := range r.Causes {
				fmt.Fprintf(&b, "  %s: %s %v\n", c.Confidence, c.Summary, records(c.Evidence))
				if c.Trigger != nil {
					fmt.Fprintf(&b, "    trigger: %s %v\n", c.Trigger.Summary, records(c.Trigger.Evidence))
				}
			}
		}
	}
	return b.String()
}

// sequences maps each group to its successive verdicts, without repetitions.
type sequences map[string][]string

func (s *sequences) add(v *pipeline.View) {
	if *s == nil {
		*s = make(sequences)
	}
	for g := range v.GroupsFrom("") {
		verdict := string(g.Answer.Verdict)
		if g.Answer.Reason != "" {
			verdict += "(" + g.Answer.Reason + ")"
		}
		if all := (*s)[g.ID]; len(all) == 0 || all[len(all)-1] != verdict {
			(*s)[g.ID] = append(all, verdict)
		}
	}
}

func (s sequences) String() string {
	var b strings.Builder
	for _, group := range slices.Sorted(maps.Keys(s)) {
		fmt.Fprintf(&b, "%s: %s\n", group, strings.Join(s[group], ", "))
	}
	return b.String()
}

// Every hash that Kafka's dump tool finds in the recording is compared exactly once, and is explained by a metadata
// image.
func TestEveryHash(t *testing.T) {
	sampling.Skip(t)
	r := open(t)
	types := map[groups.Type]int{groups.Consumer: 3, groups.Share: 11, groups.Streams: 17}
	var compared []StoredHash
	s, _ := play(t, r, Options{onCheck: func(c pipeline.Check) {
		compared = append(compared, StoredHash{
			Partition: c.Partition, Offset: c.Offset, Type: types[c.Type], Group: c.Group, Epoch: c.Epoch, MetadataHash: c.Stored,
		})
		require.Contains(t, []topichash.Verdict{topichash.Match, topichash.Pending, topichash.Stale}, c.Answer.Verdict, "%+v", c)
	}})
	require.ElementsMatch(t, r.Hashes, compared)
	require.Equal(t, len(r.Hashes), s.HashesCompared)
	require.Zero(t, s.Mismatches)
	for _, n := range types {
		require.True(t, slices.ContainsFunc(compared, func(h StoredHash) bool { return h.Type == n }), "no record of type %d", n)
	}
}

// TestStore checks that the store holds the state at the end of the recording.
func TestStore(t *testing.T) {
	sampling.Skip(t)
	r, dir := open(t), t.TempDir()
	p, err := New(r, Options{StoreDir: dir})
	require.NoError(t, err)
	_, err = p.Play(t.Context())
	require.NoError(t, err)
	played := p.View()
	require.NoError(t, p.Close())

	st, warning, err := store.Open(dir, store.Options{ClusterID: r.ClusterID, Now: p.Now()})
	require.NoError(t, err)
	require.Nil(t, warning)
	again, err := pipeline.New(pipeline.Options{NodeID: kafka.NoNode, Scope: pipeline.All, Store: st})
	require.NoError(t, err)
	again.Tick(p.Now())
	require.True(t, played.Image.Equal(again.View().Image))
	require.Equal(t, played.Image.Provenance(), again.View().Image.Provenance())
	require.Equal(t, described(played), described(again.View()))
	require.NoError(t, st.Close())
}

// described returns all groups of a view.
func described(v *pipeline.View) (all []pipeline.Group) {
	for g := range v.GroupsFrom("") {
		all = append(all, *g)
	}
	return all
}

// TestMismatch checks that a wrong hash in the log is reported. The batch is re-encoded, so the record stays
// well-formed.
func TestMismatch(t *testing.T) {
	sampling.Skip(t)
	r := open(t)
	var last StoredHash
	for _, h := range r.Hashes {
		if h.Group == "payments" {
			last = h
		}
	}
	i := slices.IndexFunc(r.cluster.Batches, func(b recording.Batch) bool {
		return b.Partition == last.Partition && b.BaseOffset <= last.Offset && last.Offset <= b.LastOffset()
	})
	r.cluster.Batches[i].Batch = falsify(t, &r.cluster.Batches[i].Batch, last)
	s, text := play(t, r, Options{})
	require.Equal(t, 1, s.Mismatches)
	require.Contains(t, text, " 1 mismatches\n")
}

// TestPace checks that playback takes the recording's duration divided by the speed. If no speed is set, playback
// pauses after each line instead.
func TestPace(t *testing.T) {
	sampling.Skip(t)
	r := open(t)
	whole := time.Duration(r.cluster.Batches[len(r.cluster.Batches)-1].At-r.Steps[0].At) * time.Millisecond
	_, text := play(t, r, Options{})
	lines := strings.Count(text, "\n")
	for name, c := range map[string]struct {
		o    Options
		want time.Duration
	}{
		"ten times as fast": {Options{Speed: 10, Pause: time.Hour}, whole / 10},
		"a line a second":   {Options{Pause: time.Second}, time.Duration(lines) * time.Second},
		"at once":           {Options{}, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			begin := time.Now()
			play(t, r, c.o)
			require.InDelta(t, c.want, time.Since(begin), float64(time.Millisecond), name)
		})
	}
}

// TestInterrupted checks that an interrupted player leaves no files behind.
func TestInterrupted(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	ctx, cancel := context.WithCancel(t.Context())
	views := 0
	p, err := New(open(t), Options{onView: func(*pipeline.View) {
		if views++; views == 100 {
			cancel()
		}
	}})
	require.NoError(t, err)
	_, err = p.Play(ctx)
	require.ErrorIs(t, err, context.Canceled)
	require.NoError(t, p.Close())
	left, err := os.ReadDir(os.TempDir())
	require.NoError(t, err)
	require.Empty(t, left)
}
