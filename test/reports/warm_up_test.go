//go:build e2e && unix

package reports

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/await"
	"github.com/kraftside/kraftside/test/realkafka"
	"github.com/kraftside/kraftside/web/api"
)

// warmUp adds a Kafka Streams instance to a stateful application. The new instance is assigned a warm-up task, and a
// minute later the active task.
func warmUp(s *reproduction) {
	in, out := s.topic("in", 2), s.topic("out", 2)
	client, err := kgo.NewClient(kgo.SeedBrokers(s.Bootstrap()...), kgo.DefaultProduceTopic(in), kgo.ConsumeTopics(out))
	s.must(err)
	defer client.Close()
	const words = 20
	for n := range words {
		s.must(client.ProduceSync(s.t.Context(), kgo.StringRecord(fmt.Sprint(n))).FirstErr())
	}
	settings := []string{"group.protocol", "classic", "acceptable.recovery.lag", "2", "probing.rebalance.interval.ms", "60000"}
	s.streams("warm", settings...).do("start", string(realkafka.Count), out, in)
	for ctx, counted := await.Context(s.t), 0; counted < words; s.must(ctx.Err()) {
		counted += client.PollFetches(ctx).NumRecords()
	}
	s.streams("cold", settings...).do("start", string(realkafka.Count), out, in)
	for _, warming := range []bool{true, false} {
		await.True(s.t, fmt.Sprint("a task warms up: ", warming), func() bool {
			s.settle(2)
			g, err := s.now()
			return err == nil && warming == slices.ContainsFunc(g.Members, func(m api.Member) bool { return m.Classic != nil && len(m.Classic.StandbyTasks) > 0 })
		})
	}
}
