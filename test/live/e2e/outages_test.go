//go:build e2e && unix

package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// TestOutages checks the partition outages that whatif predicts against the errors that an acks=all producer gets once
// the plan is applied.
func TestOutages(t *testing.T) {
	parallel(t)
	if !hasNewest(t) {
		return
	}
	w := newWorld(t, realkafka.Config{Controllers: 1, Brokers: 2})
	w.create(t, "lone", []int32{2})
	w.create(t, "safe", []int32{1, 2})
	w.create(t, "pair", []int32{1, 2})
	w.create(t, "narrow", []int32{1}) // min.insync.replicas exceeds its replica count, so one replica is enough
	for _, topic := range []string{"pair", "narrow"} {
		w.alterConfig(t, kmsg.ConfigResourceTypeTopic, topic, map[string]string{"min.insync.replicas": "2"})
	}
	broker := kafka.NodeID(2)
	w.awaitOutages(t, whatif.Change{Kind: whatif.RestartBroker, Broker: &broker}, "leaderless lone", "underMinIsr pair")
	require.NoError(t, w.StopBroker(2))
	w.awaitApplied(t, 2) // the leader enforces a change only once it has applied it
	require.ErrorIs(t, w.produce(t, "pair"), kerr.NotEnoughReplicas)
	require.Error(t, w.produce(t, "lone"))
	require.NoError(t, errors.Join(w.produce(t, "safe"), w.produce(t, "narrow")))

	plan := json.RawMessage(`{"partitions":[{"topic":"narrow","partition":0,"replicas":[2]}]}`)
	w.awaitOutages(t, whatif.Change{Kind: whatif.Reassign, Plan: plan}, "reassignmentWaits narrow", "underMinIsr narrow")
	w.reassign(t, "narrow", 0, 2)
	w.awaitApplied(t, 2)
	require.ErrorIs(t, w.produce(t, "narrow"), kerr.NotEnoughReplicas)
	require.NoError(t, w.StartBroker(2))
}

// awaitOutages waits until a change is predicted to cause the given outages, each written as "KIND TOPIC". Internal
// topics are ignored.
func (w *world) awaitOutages(t *testing.T, change whatif.Change, want ...string) {
	eventually(t, fmt.Sprintf("%s has the outages %v", change.Kind, want), func() error {
		v, got := w.all.View(), []string(nil)
		plan, err := whatif.NewPlan(v.Image, []whatif.Change{change})
		if err != nil {
			return err
		}
		list, _ := plan.Outages(v.BrokerConfigs)
		for _, o := range list {
			for _, p := range o.First {
				if p.Topic[0] != '_' {
					got = append(got, fmt.Sprint(o.Kind, " ", p.Topic))
				}
			}
		}
		if slices.Sort(got); !slices.Equal(got, want) {
			return fmt.Errorf("got %v", got)
		}
		return nil
	})
}

// produce writes a record with acks=all.
func (w *world) produce(t *testing.T, topic string) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(w.Bootstrap()...), kgo.RecordRetries(0), kgo.RecordDeliveryTimeout(15*time.Second))
	require.NoError(t, err)
	defer client.Close()
	return client.ProduceSync(within(t), &kgo.Record{Topic: topic, Value: []byte("v")}).FirstErr()
}
