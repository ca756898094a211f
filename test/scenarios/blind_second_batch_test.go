//go:build unix

package scenarios

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Each of these brokers of the blind-2 batch coordinates one group. The witness never fails.
const (
	drainedBroker   = 2 // its __consumer_offsets partition is reassigned, and it fails some fetches
	unloadedBroker  = 3 // it restarts, and does not load its __consumer_offsets partition
	expiringBroker  = 4 // it has a short offsets.retention.minutes
	staleLoadBroker = 5 // it restarts, and loads only the older commits
)

// secondRoundOffsetsPartitions gives each group that those brokers coordinate its own __consumer_offsets partition.
const secondRoundOffsetsPartitions = 33

// secondRoundBatch returns the reproductions of the reports in testdata/blind-2.md.
func secondRoundBatch() batch {
	all := slices.Concat(secondRoundClusterFaults(), secondRoundPrograms(), secondRoundClients(), secondRoundHealthy())
	return blindBatch("blind-2", secondRoundOffsetsPartitions, all, prepareSecondRound)
}

func prepareSecondRound(s *reproduction) {
	s.installQuix()
	s.installParallelConsumer()
	s.edits = map[string]string{"offsets.retention.minutes": "1", "offsets.retention.check.interval.ms": "5000"}
	s.must(s.StopBroker(expiringBroker))
	s.must(s.Restart(expiringBroker))
	s.edits = nil
	s.prepareBlindRound("pipeline-workers", secondRoundOffsetsPartitions, map[string]int32{
		"profile-updater": drainedBroker, "coupon-issuer": unloadedBroker,
		"fleet-events": expiringBroker, "change-mailer": staleLoadBroker,
	})
}

// keyedTraffic is like safeTraffic, with the message keys that stateful applications need. It returns the topic.
func (r firstRound) keyedTraffic(partitions int) string {
	topic, client := r.place(r.group, slices.Repeat([]int32{witness}, partitions)), r.newClient()
	r.every(3*time.Second, func(ctx context.Context) {
		for p := range int32(partitions) {
			client.TryProduce(ctx, &kgo.Record{Topic: topic, Partition: p, Key: fmt.Append(nil, p), Value: []byte("1")}, nil)
		}
	})
	return topic
}

// startQuix starts a Quix Streams application on keyedTraffic, with its changelog on the witness.
func (r firstRound) startQuix(partitions int) *member {
	changelog := fmt.Sprintf("changelog__%s--%[1]s--default", r.group)
	r.place(changelog, slices.Repeat([]int32{witness}, partitions), "cleanup.policy", "compact")
	return r.quix().do("start", r.keyedTraffic(partitions), r.t.TempDir())
}

// countMessages makes a member spend workMs on each message, and returns a function that counts the processed messages.
func (m *member) countMessages(workMs int) func() int64 {
	file := filepath.Join(m.t.TempDir(), "journal")
	m.do("journal", file, fmt.Sprint(workMs))
	return func() int64 {
		content, err := os.ReadFile(file)
		if err != nil {
			m.t.Error(err)
		}
		const assignment = " 0\n"
		return int64(strings.Count(string(content), "\n") - strings.Count(string(content), assignment))
	}
}
