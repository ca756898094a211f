//go:build e2e && linux

package writepath

import (
	"cmp"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// TestCostToTheBroker logs the broker's CPU time for a round of probes with the most partitions. It sends many rounds in a row, because
// the cost of one every 5 s is below the noise.
func TestCostToTheBroker(t *testing.T) {
	const perTopic, rounds = 200, 2000
	c := realkafka.Start(t, realkafka.Config{Controllers: 1, Brokers: 1, JavaOptions: []string{"-Xmx2g"}})
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Bootstrap()...))
	require.NoError(t, err)
	defer client.Close()
	broker := logends.NewBroker(1, client.Broker(1))
	round := func(topic int) error {
		epochs := make([]logends.Epoch, perTopic)
		for i := range epochs {
			epochs[i].Partition = lag.Partition{Topic: fmt.Sprint("t", topic), Number: int32(i)}
		}
		ends, err := broker.LogEndsIn(t.Context(), epochs)
		if err == nil {
			_, err = broker.WatermarksIn(t.Context(), epochs)
		}
		return cmp.Or(err, ends[epochs[perTopic-1].Partition].Err)
	}
	topics := 0
	for _, partitions := range []int{2000, 19_000} { // a process may be limited to 20,000 files
		for ; topics < partitions/perTopic; topics++ {
			_, err := c.Admin().CreateTopic(await.Context(t), perTopic, 1, nil, fmt.Sprint("t", topics))
			require.NoError(t, err)
			await.Until(t, "the topic is served", func() error { return round(topics) })
		}
		before := cpuTime(t, c.PID(1))
		for i := range rounds {
			require.NoError(t, round(i%topics))
		}
		t.Logf("%d partitions: %v per round", partitions, (cpuTime(t, c.PID(1))-before)/rounds)
	}
}

func cpuTime(t *testing.T, pid int) (total time.Duration) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	require.NoError(t, err)
	for _, field := range strings.Fields(string(stat))[13:15] { // the user and system times
		ticks, err := strconv.Atoi(field)
		require.NoError(t, err)
		total += time.Duration(ticks) * 10 * time.Millisecond
	}
	return total
}
