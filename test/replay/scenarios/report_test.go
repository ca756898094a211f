//go:build unix

package scenarios

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/harness/await"
)

// reportAsked is when most questions about reports are asked. Lasting faults begin by minute 7.7.
const reportAsked minute = 14.2

// report is the reproduction of a public problem report on a reportCluster, or of a healthy application next to it.
type report struct{ *cell }

// asReport returns a play function whose members use the given library and the classic protocol.
func asReport(library string, play func(report)) func(*reproduction) {
	return func(s *reproduction) {
		s.run.Scenario = s.group // a cell derives its topic, user and client IDs from this name
		play(report{&cell{reproduction: s, client: client{library, "classic"}}})
	}
}

// safeTraffic creates the group's topic on the witness, and starts to write to it.
func (r report) safeTraffic(partitions int) *traffic {
	return r.newTraffic(slices.Repeat([]int32{witness}, partitions))
}

// keyedTraffic is like safeTraffic, with the message keys that stateful applications need. It returns the topic.
func (r report) keyedTraffic(partitions int) string {
	topic, client := r.place(r.group, slices.Repeat([]int32{witness}, partitions)), r.newClient()
	r.every(3*time.Second, func(ctx context.Context) {
		for p := range int32(partitions) {
			client.TryProduce(ctx, &kgo.Record{Topic: topic, Partition: p, Key: fmt.Append(nil, p), Value: []byte("1")}, nil)
		}
	})
	return topic
}

// replicatedTopic creates the group's topic, and starts to write to it. The given broker leads partitions 0 and 2.
func (r report) replicatedTopic(broker int32) string {
	return r.writeTo(r.placeReplicas(r.group, slices.Repeat([][]int32{{broker, witness}, {witness, broker}}, 2)), 4).topic
}

// startQuix starts a Quix Streams application on keyedTraffic, with its changelog on the witness.
func (r report) startQuix(partitions int) *member {
	changelog := fmt.Sprintf("changelog__%s--%[1]s--default", r.group)
	r.place(changelog, slices.Repeat([]int32{witness}, partitions), "cleanup.policy", "compact")
	return r.quix().do("start", r.keyedTraffic(partitions), r.t.TempDir())
}

// breakAt waits for the given time, checks that the group has been working, and marks the beginning of the fault.
func (r report) breakAt(m minute) {
	r.at(m - 0.1)
	require.Positive(r.t, r.committed(), "the group must work before the fault")
	r.at(m)
	r.begin()
}

// affects records that the fault concerns only the given partitions of the group's topic.
func (r report) affects(partitions ...int32) {
	r.run.Partitions = map[string][]int32{r.group: partitions}
}

// lags returns the group's lag in each partition of a topic. A missing commit counts as offset 0.
func (r report) lags(topic string) []int64 {
	var committed kadm.OffsetResponses
	var ends kadm.ListedOffsets
	await.Until(r.t, "the lag is known", func() error {
		time.Sleep(pollInterval)
		var fetchErr, listErr error
		committed, fetchErr = r.Admin().FetchOffsets(r.t.Context(), r.group)
		ends, listErr = r.Admin().ListEndOffsets(r.t.Context(), topic)
		return cmp.Or(fetchErr, listErr, ends.Error())
	})
	lags := make([]int64, len(ends[topic]))
	for p, end := range ends[topic] {
		lags[p] = end.Offset - max(0, committed[topic][p].At)
	}
	return lags
}

// expectBehind waits until the question is due, and checks that exactly the given partitions have a backlog.
func (r report) expectBehind(topic string, partitions ...int32) {
	const backlog = 50 // 2.5 minutes of the default traffic
	r.at(reportAsked)
	for p, lag := range r.lags(topic) {
		assert.Equal(r.t, slices.Contains(partitions, int32(p)), lag >= backlog, "%s-%d has a lag of %d", topic, p, lag)
	}
}

func (r report) expectMembers(count int) {
	g, err := r.describe()
	r.must(err)
	assert.Len(r.t, g.members, count)
}
