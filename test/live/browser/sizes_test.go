//go:build e2e && unix

package browser

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

// size describes a simulated cluster. The group checkout consumes the topic payments. Of the other groups, the first ones consume
// events, and the rest wait on the quiet topic orders.
type size struct {
	groups, busy, partitions, members int
	// isTroubled stalls the busy groups, and the partitions of checkout that broker 2 leads.
	isTroubled bool
}

var (
	healthy = size{groups: 8, busy: 6, partitions: 12, members: 3}
	large   = size{groups: 9999, busy: 199, partitions: 2000, members: 40, isTroubled: true}
)

// serve simulates 12 minutes, and returns the web UI's URL.
func (s size) serve(t testing.TB) string {
	const rounds, interval = 72, 10 * time.Second
	c := newCluster(t, pipeline.Options{NodeID: kafka.NoNode, Scope: pipeline.All})
	s.create(c)
	var end int64 // of each partition of payments and events
	tracker := lag.New(lag.Options{Pipeline: c.Pipeline, Now: c.Now, Source: func(_ context.Context, _ kafka.NodeID, q *lag.Question) (*lag.Answer, error) {
		a := new(lag.Answer)
		for _, p := range q.Ends {
			a.Ends = append(a.Ends, lag.End{Partition: p, End: map[bool]int64{false: end}[p.Topic == "orders"]})
		}
		return a, nil
	}})
	for round := range rounds {
		c.Wait(interval)
		end += int64(40 + round%7*3)
		var lines []string
		commit := func(group, topic string, partition int, offset int64) {
			lines = append(lines, fmt.Sprintf(`1 {"group":%q,"topic":%q,"partition":%d} {"offset":%d,"commitTimestamp":%d}`,
				group, topic, partition, offset, c.Now().UnixMilli()))
		}
		for p := range s.partitions {
			if !s.isTroubled || round < rounds/2 || leaderOf(p) != 2 {
				commit("checkout", "payments", p, end-int64(round%3))
			}
		}
		for i := range s.groups {
			stopsAt := rounds / 3
			if i%4 == 3 { // these stop later, and are too few for a cohort
				stopsAt += 20
			}
			if i < s.busy && (!s.isTroubled || round < stopsAt) {
				commit(s.name(i), "events", 0, end-int64((round+i)%4))
			} else if i >= s.busy && round == 0 {
				commit(s.name(i), "orders", 0, 0)
			}
		}
		c.Groups(0, lines...)
		if tracker.Round(t.Context()); round%6 == 5 {
			diagnose.NewChecker(c.View(), c.Now(), c.AppendOffsets, tracker).UpdateIncidents(nil)
		}
	}
	return behindProxy(t, c, web.Options{ClusterName: "prod", Access: web.Access{AllowAnonymous: true}, Lag: func() *lag.Tracker { return tracker }})
}

func leaderOf(partition int) int { return 1 + partition%3 }

func (s size) name(i int) string {
	if s.groups > 10 {
		return fmt.Sprintf("group-%04d", i)
	}
	return strings.Fields("billing shipping mailer search-indexer fraud audit archive reports")[i]
}

func (s size) create(c *webtest.Cluster) {
	metadata := []string{
		`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":2,"fenced":false}`, `RegisterBrokerRecord {"brokerId":3,"brokerEpoch":1,"fenced":false}`,
		`TopicRecord {"name":"events","topicId":"$2"}`, `PartitionRecord {"topicId":"$2","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`,
		`TopicRecord {"name":"payments","topicId":"$3"}`,
	}
	for p := range s.partitions {
		metadata = append(metadata, fmt.Sprintf(`PartitionRecord {"topicId":"$3","partitionId":%d,"replicas":[%d],"isr":[%[2]d],"leader":%[2]d}`, p, leaderOf(p)))
	}
	c.Metadata(metadata...)
	var lines []string
	for i := range s.groups {
		for _, line := range joins(s.name(i)) {
			if i < s.busy {
				line = strings.NewReplacer("orders", "events", "$1", "$2").Replace(line)
			}
			lines = append(lines, line)
		}
		if len(lines) >= 500 {
			c.Groups(0, lines...)
			lines = nil
		}
	}
	var targets, assignments []string
	for m := range s.members {
		var owned []string
		for p := range s.partitions / s.members {
			owned = append(owned, fmt.Sprint(m*s.partitions/s.members+p))
		}
		key, list := fmt.Sprintf(`{"groupId":"checkout","memberId":"m%d"}`, m), `[{"topicId":"$3","partitions":[`+strings.Join(owned, ",")+`]}]`
		lines = append(lines, fmt.Sprintf(`5 %s {"clientId":"checkout-%d","clientHost":"/10.0.0.%[2]d","subscribedTopicNames":["payments"]}`, key, m+1))
		targets = append(targets, fmt.Sprintf(`7 %s {"topicPartitions":%s}`, key, list))
		assignments = append(assignments, fmt.Sprintf(`8 %s {"memberEpoch":2,"assignedPartitions":%s}`, key, list))
	}
	lines = append(append(lines, `3 {"groupId":"checkout"} {"epoch":2,"metadataHash":"$hash payments"}`), targets...)
	c.Groups(0, append(append(lines, `6 {"groupId":"checkout"} {"assignmentEpoch":2}`), assignments...)...)
}

func TestLarge(t *testing.T) { play(t, "large", large.serve(t), nil) }

func TestHealthy(t *testing.T) { play(t, "healthy", healthy.serve(t), nil) }

// BenchmarkGallery saves every page of three clusters in both themes and at both widths in bin/gallery, and checks each with axe-core.
func BenchmarkGallery(b *testing.B) {
	for name, serve := range map[string]func(testing.TB) string{"healthy": healthy.serve, "demo": sixGroups, "large": large.serve} {
		b.Run(name, func(b *testing.B) {
			b.Setenv("GALLERY", name)
			play(b, "gallery", serve(b), nil)
		})
	}
}
