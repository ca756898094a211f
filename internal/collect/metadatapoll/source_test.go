package metadatapoll

import (
	"encoding/base64"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/kafkaclient"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/topichash"
	"github.com/kraftside/kraftside/web/api"
)

func TestChanges(t *testing.T) {
	run(t, func(w *world) {
		w.start()
		require.Empty(w.t, w.changes(), "the first poll is no change")
		grew := api.Time(time.Now().UnixMilli())
		w.change(func() { w.topics[1] = newResponseTopic("orders", 1, 3) })
		w.change(func() { w.topics = append(w.topics, newResponseTopic("returns", 2, 1)) })
		w.change(func() { w.topics[2] = newResponseTopic("returns", 3, 1) })
		w.change(func() { w.topics = w.topics[:2] })
		w.change(func() { w.racks[3] = "rack-3" })
		w.change(func() { delete(w.racks, 3) })
		require.Equal(w.t, []string{
			"topic orders grew from 2 to 3 partitions", "topic returns appeared with 1 partition",
			"topic returns was deleted and re-created", "topic returns disappeared", "broker 3 appeared in rack-3",
			"broker 3 is no longer listed",
		}, w.summaries())
		first := w.changes()[0]
		require.Equal(w.t, &api.Polled{From: grew - 1000, Until: grew + 1000}, first.Polled)
		require.Equal(w.t, []kafka.Offset{-1, -1}, []kafka.Offset{first.FromOffset, first.Offset})
	})
}

// Metadata omits a broker that is down, but its rack still counts toward the hash.
func TestBrokerOutageKeepsRack(t *testing.T) {
	run(t, func(w *world) {
		w.start()
		hash := w.Hash("orders")
		w.change(func() { delete(w.racks, 2) })
		require.Equal(w.t, hash, w.Hash("orders"))
		require.Equal(w.t, []kafka.NodeID{2}, health.Of(w.View().Image, nil).Down)
		w.change(func() { w.racks[2] = "rack-9" })
		require.NotEqual(w.t, hash, w.Hash("orders"))
		require.Equal(w.t, []string{
			"broker 2 became unavailable", "broker 2 became available", "broker 2 moved from rack-2 to rack-9",
		}, w.summaries())
	})
}

func TestBrokerIsDownAtStart(t *testing.T) {
	t.Run("the cluster lists fenced brokers", func(t *testing.T) {
		run(t, func(w *world) {
			delete(w.racks, 2)
			w.optional[kmsg.DescribeCluster] = &kmsg.DescribeClusterResponse{
				Brokers: []kmsg.DescribeClusterResponseBroker{{NodeID: 2, Host: "b", Rack: new("rack-2"), IsFenced: true}},
			}
			w.start()
			hash := w.Hash("orders")
			w.change(func() { w.racks[2] = "rack-2" })
			require.Equal(w.t, hash, w.Hash("orders"))
		})
	})
	t.Run("its rack is unknown", func(t *testing.T) {
		run(t, func(w *world) {
			delete(w.racks, 2)
			w.start()
			require.Equal(w.t, []kafka.NodeID{2}, health.Of(w.View().Image, nil).Down)
			w.change(func() { w.racks[2] = "rack-2" })
			require.Equal(w.t, []string{"broker 2 became available"}, w.summaries())
		})
	})
}

func TestOutdatedResponseIsIgnored(t *testing.T) {
	run(t, func(w *world) {
		w.start()
		old := w.topics[1]
		w.change(func() { w.topics[1] = newResponseTopic("orders", 1, 3) })
		w.change(func() { w.topics[1] = old })
		require.Equal(w.t, 4, w.View().Image.Topics().NumPartitions())
		w.change(func() { w.topics[1] = newResponseTopic("orders", 1, 3) })
		w.pass(time.Minute)
		require.Equal(w.t, []string{"topic orders grew from 2 to 3 partitions"}, w.summaries())

		w.change(func() { w.topics[1] = old })
		w.pass(time.Minute)
		require.Equal(w.t, 3, w.View().Image.Topics().NumPartitions(), "a state that persists is accepted")
		require.Nil(w.t, w.View().Metadata.Problem)
	})
}

func TestTopicErrorIsNoDeletion(t *testing.T) {
	run(t, func(w *world) {
		w.start()
		w.change(func() { w.topics[1].ErrorCode, w.topics[1].Partitions = kerr.LeaderNotAvailable.Code, nil })
		require.Empty(w.t, w.summaries())
		require.Equal(w.t, 3, w.View().Image.Topics().NumPartitions())
	})
}

func TestOutage(t *testing.T) {
	run(t, func(w *world) {
		w.start()
		before := api.Time(time.Now().UnixMilli() - 1000)
		w.change(func() { w.down, w.topics[1] = true, newResponseTopic("orders", 1, 3) })
		w.pass(10 * time.Minute)
		require.Equal(w.t, pipeline.Outdated, w.View().Freshness(time.Now()).Metadata())
		require.Less(w.t, w.requests[kmsg.Metadata], 120, "retries back off")
		w.edit(func() { w.down = false })
		w.pass(2 * maxBackoff)
		require.Equal(w.t, pipeline.Current, w.View().Freshness(time.Now()).Metadata())
		require.Equal(w.t, []string{"topic orders grew from 2 to 3 partitions"}, w.summaries())
		require.True(w.t, w.changes()[0].Snapshot)
		require.Equal(w.t, before, w.changes()[0].Polled.From)
	})
}

// Event Hubs offers Metadata up to v5, which has neither topic IDs nor leader epochs, and none of the optional requests.
func TestOldestProtocol(t *testing.T) {
	run(t, func(w *world) {
		w.start()
		w.change(func() { w.topics[1] = newResponseTopic("orders", 1, 3) })
		require.Equal(w.t, []string{"topic orders grew from 2 to 3 partitions"}, w.summaries())
		require.Nil(w.t, w.View().Metadata.Problem)
	}, kfake.MaxVersions(kversion.V1_0_0()))
}

func TestRefusedRequestsAreRarelyRepeated(t *testing.T) {
	run(t, func(w *world) {
		w.topics[1].Partitions[0].ISR = []int32{1}
		w.start()
		w.pass(2*refusedInterval - time.Minute)
		for _, key := range []kmsg.Key{
			kmsg.DescribeCluster, kmsg.DescribeConfigs, kmsg.ListConfigResources, kmsg.ListPartitionReassignments,
		} {
			require.Equal(w.t, 2, w.requests[key], key.Name())
		}
	})
}

func TestDetails(t *testing.T) {
	run(t, func(w *world) {
		w.topics[1].Partitions[0].ISR = []int32{1}
		w.topics[1].Partitions[1].Leader, w.topics[1].Partitions[1].ISR = -1, nil
		w.start()
		w.edit(func() {
			w.optional[kmsg.ListPartitionReassignments] = &kmsg.ListPartitionReassignmentsResponse{
				Topics: []kmsg.ListPartitionReassignmentsResponseTopic{{
					Topic: "orders", Partitions: []kmsg.ListPartitionReassignmentsResponseTopicPartition{
						{Replicas: []int32{1, 2}, AddingReplicas: []int32{2}},
					},
				}},
			}
			w.optional[kmsg.DescribeTopicPartitions] = &kmsg.DescribeTopicPartitionsResponse{
				Topics: []kmsg.DescribeTopicPartitionsResponseTopic{{
					Topic: new("orders"), Partitions: []kmsg.DescribeTopicPartitionsResponseTopicPartition{
						{Partition: 1, LeaderID: -1, EligibleLeaderReplicas: []int32{2}},
					},
				}},
			}
			w.optional[kmsg.DescribeConfigs] = &kmsg.DescribeConfigsResponse{Resources: []kmsg.DescribeConfigsResponseResource{{
				ResourceName: "orders", Configs: []kmsg.DescribeConfigsResponseResourceConfig{{Name: "retention.ms", Value: new("5")}},
			}}}
		})
		w.pass(refusedInterval + interval)
		h := health.Of(w.View().Image, nil)
		require.Equal(w.t, []health.Partition{{Topic: "orders", Number: 1}}, h.UnderReplicated.First)
		require.Equal(w.t, []kafka.NodeID{2}, h.Leaderless.First[0].Mends)
		value, _ := w.View().Image.Configs().Get(image.ConfigResource{Type: image.TopicConfig, Name: "orders"}, "retention.ms")
		require.Equal(w.t, "5", value)
		require.Empty(w.t, w.summaries(), "a newly granted permission is no change to the cluster")
	})
}

// startGroup starts polling, and creates the group g.
func (w *world) startGroup() {
	w.start()
	w.Assigned(offsetslog.Assignment{Known: true, Partitions: []int32{0}})
	w.bump("1", `"$hash orders"`)
	w.pass(5 * interval)
}

// grownHash returns the hash of a group that subscribes to orders, once that has three partitions.
func grownHash(t *testing.T) (hash string) {
	run(t, func(w *world) {
		w.topics[1] = newResponseTopic("orders", 1, 3)
		w.start()
		hash = fmt.Sprint(w.Hash("orders"))
	})
	return hash
}

// A coordinator usually reacts to a change before the next poll has seen it.
func TestBumpBeforePoll(t *testing.T) {
	hash := grownHash(t)
	run(t, func(w *world) {
		w.startGroup()
		w.edit(func() { w.topics[1] = newResponseTopic("orders", 1, 3) })
		w.bump("2", hash)
		w.pass(5 * interval)
		r := convert.Rebalance(w.View(), w.View().Rebalances("g")[0])
		require.Equal(w.t, "topic orders grew from 2 to 3 partitions", r.Causes[0].Summary)
		require.Equal(w.t, "likely", r.Causes[0].Confidence)
		e := r.Causes[0].Evidence[0]
		require.Equal(w.t, api.Evidence{
			Log: "metadata", Offset: -1, Timestamp: new(r.StartedAt - 1000), Record: "poll",
			Polled: &api.Polled{From: r.StartedAt - 1000, Until: r.StartedAt + 1000},
		}, e)
		require.Equal(w.t, topichash.Match, topichash.Verdict(r.Hash.Verdict))
	})
}

func TestUnexplainedHashIsNoDrift(t *testing.T) {
	run(t, func(w *world) {
		w.startGroup()
		w.change(func() { w.topics[1].Partitions[0].LeaderEpoch++ }) // with the log, this eviction would prove drift
		w.bump("2", "12345")
		w.pass(5 * time.Minute)
		g, _ := w.View().Group("g")
		r := w.View().Rebalances("g")[0]
		require.Equal(w.t, []any{topichash.Unknown, topichash.NotPolled}, []any{g.Answer.Verdict, g.Answer.Reason})
		require.Equal(w.t, []any{topichash.Unknown, rebalance.Unknown}, []any{r.Hash.Verdict, r.Causes[0].Kind})
	})
}

func TestUnlistedTopic(t *testing.T) {
	for name, c := range map[string]struct {
		denied  []string
		options []kfake.Opt
		missing bool
	}{
		"deleted":                      {missing: true},
		"deleted, under a prefix ACL":  {denied: []string{kafkaclient.ProbeName}, missing: true},
		"denied by default":            {denied: []string{kafkaclient.ProbeName, "orders"}},
		"hidden by another user's ACL": {denied: []string{"orders"}},
		"a request would create it":    {options: []kfake.Opt{kfake.MaxVersions(kversion.V0_10_2())}},
	} {
		run(t, func(w *world) {
			w.denied = c.denied
			w.startGroup()
			w.Groups(0, `1 {"group":"g","topic":"orders","partition":0} {"offset":5}`)
			w.change(func() { w.topics = w.topics[:1] })
			w.pass(time.Minute)
			require.Equal(w.t, len(c.denied), w.denials, "%s: brokers log each denial", name)
			require.Equal(w.t, c.denied != nil, w.View().Metadata.TopicsHidden, name)
			tracker := lag.New(lag.Options{Pipeline: w.Pipeline})
			tracker.Round(w.t.Context())
			g, _ := w.View().Group("g")
			report := diagnose.NewChecker(w.View(), time.Now(), nil, nil).Check(g)
			require.Equal(w.t, c.missing, len(convert.SingleGroup(w.View(), g).MissingTopics) > 0, name)
			if c.missing {
				require.Equal(w.t, []any{diagnose.Kind("topicMissing"), rebalance.Likely},
					[]any{report.Findings[0].Kind, report.Findings[0].Confidence}, name)
				return
			}
			require.Equal(w.t, wording.LagTopicHidden("orders"), tracker.Group("g").Problem, name)
			require.Empty(w.t, report.Findings, name)
			unchecked := "whether the subscribed topics exist (" + wording.TopicsMayBeHidden([]string{"orders"}) + ")"
			require.Contains(w.t, fmt.Sprint(report.Unchecked), unchecked, name)
		}, c.options...)
	}
}

// The offsets of an empty group are its only reference to a topic.
func TestHiddenTopicOfEmptyGroup(t *testing.T) {
	run(t, func(w *world) {
		w.denied = []string{"refunds"}
		w.startGroup()
		w.Groups(0, `1 {"group":"empty","topic":"refunds","partition":0} {"offset":5}`)
		require.True(w.t, w.View().TopicMayBeHidden("refunds"), "before the lookup")
		w.pass(2 * interval)
		require.Equal(w.t, w.denied, w.View().Metadata.Unlisted.Denied())
	})
}

// The history continues across a change of source. It neither repeats changes nor reports what polls cannot see as
// deleted.
func TestChangeOfSource(t *testing.T) {
	run(t, func(w *world) {
		var log [][]byte
		w.Written = func(_ int32, batch []byte) { log = append(log, slices.Clone(batch)) }
		w.Metadata(`TopicRecord {"name":"orders","topicId":"$1"}`,
			`PartitionRecord {"topicId":"$1","partitionId":0,"replicas":[1,2],"isr":[1,2],"leader":1}`,
			`ConfigRecord {"resourceType":2,"resourceName":"orders","name":"segment.ms","value":"9"}`)
		logged := w.summaries()
		w.pass(time.Minute)
		w.start()
		w.change(func() { w.topics[1] = newResponseTopic("orders", 1, 3) })
		w.stop()

		require.Zero(w.t, w.MetadataPosition())
		batch, _, err := recordbatch.Split(log[0])
		require.NoError(w.t, err)
		require.NoError(w.t, w.MetadataSink().Append(&batch))
		w.Metadata(`TopicRecord {"name":"returns","topicId":"$2"}`)
		require.Equal(w.t, append(logged,
			"kraftside switched from the metadata log to polling; changes since it last read the log are missing",
			"topic orders grew from 2 to 3 partitions",
			"kraftside switched from polling to the metadata log",
			"topic returns was created with 0 partitions",
		), w.summaries())
		require.Equal(w.t, 2, w.View().Image.Topics().NumTopics())
	})
}

// generation writes a generation of the classic group g, whose only member subscribes to orders.
func (w *world) generation(number int) {
	subscription := base64.StdEncoding.EncodeToString((&kmsg.ConsumerMemberMetadata{Topics: []string{"orders"}}).AppendTo(nil))
	w.Wait(-time.Second) // appending a batch advances the clock
	w.Groups(0, fmt.Sprintf(`2 {"group":"g"} {"protocolType":"consumer","generation":%d,"protocol":"range","leader":"a",`+
		`"currentStateTimestamp":%d,"members":[{"memberId":"a","subscription":%q}]}`, number, time.Now().UnixMilli(), subscription))
}

// A change that may precede a classic group's previous generation is not blamed for the next one, and not ruled out.
func TestClassicGenerationWithinPoll(t *testing.T) {
	for grows, want := range map[bool]string{false: wording.CauseUnknown, true: "topic orders grew from 2 to 3 partitions"} {
		run(t, func(w *world) {
			w.topics = w.topics[:1]
			w.start()
			w.Assigned(offsetslog.Assignment{Known: true, Partitions: []int32{0}})
			w.edit(func() { w.topics = append(w.topics, newResponseTopic("orders", 1, 2)) })
			w.generation(1)
			w.pass(5 * interval)
			if grows {
				w.edit(func() { w.topics[1] = newResponseTopic("orders", 1, 3) })
			}
			w.generation(2)
			w.pass(5 * interval)
			causes := w.View().Rebalances("g")[0].Causes
			require.Len(w.t, causes, 1)
			require.Equal(w.t, want, causes[0].Summary)
		})
	}
}
