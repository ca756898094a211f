//go:build e2e && unix

package access

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftside/kraftside/test/harness/testbed"
)

// answer is what an observer must report about a fault.
type answer struct {
	// kind and severity describe the finding at its highest severity. An empty kind means that there is no finding.
	kind, severity string
	// cause is a regular expression that the finding's text must match.
	cause string
	// within is the longest time from the fault to the first finding, or zero if the end of the fault is the only limit.
	within time.Duration
	pages  int
}

// writeCase is a fault or a healthy control. It runs on one topic per client library, named NAME-LIBRARY.
type writeCase struct {
	name, description string
	load              load
	configs           map[string]*string
	// group is the consumer group of the topics, if they have one.
	group string
	// steps are applied to each topic. The first one begins the fault.
	steps []step
	// undo ends a fault that lies in the application. Other faults are repaired with the commands that kraftside prints.
	undo action
	// isPermanent is set if the writes never resume.
	isPermanent bool
	// want is the answer of an observer that reads the metadata log. wantPolling is for the two lower levels, which poll the metadata,
	// and so have no record of when an ACL, a quota or a setting changed.
	want, wantPolling answer
}

// step is an action at a time after the warm-up.
type step struct {
	at time.Duration
	do action
}

type action func(t *testing.T, w *world, producers library, topic string)

// stagger separates silences, which would otherwise be reported as one problem.
const stagger = 130 * time.Second

var (
	keyed   = load{rate: 20, size: 1000, keys: 1000}
	keyless = load{rate: 20, size: 1000}

	unexplainedSilence = answer{kind: "topicSilent", severity: "warning"}
	idlePartitions     = answer{kind: "partitionsIdle", severity: "warning", cause: `key`}
)

// writeCases holds expectations that follow from Kafka's behavior and from one policy: a silence pages only if a recorded change cut
// off writes that were still arriving. The three topics of a case fail together, so they are one problem with one page.
var writeCases = []writeCase{
	{
		name: "payments", description: "denied", load: keyed, group: "ledger",
		steps:       []step{{0, denyWrites}},
		want:        answer{kind: "topicSilent", severity: "critical", cause: `User:payments-.*WRITE|WRITE.*User:payments-`, within: 3 * time.Minute, pages: 1},
		wantPolling: answer{kind: "topicSilent", severity: "warning", within: 3 * time.Minute},
	},
	{
		name: "metrics", description: "over quota", load: keyed,
		steps:       []step{{time.Minute, limitByteRate}},
		want:        answer{kind: "trafficDropped", severity: "warning", cause: `producer_byte_rate`},
		wantPolling: answer{kind: "trafficDropped", severity: "warning"},
	},
	{
		name: "sessions", description: "changed key", load: keyed,
		steps: []step{{time.Minute, send(load{rate: 20, size: 1000, keys: 1})}}, undo: send(keyed),
		want: idlePartitions, wantPolling: idlePartitions,
	},
	{
		name: "orders", description: "stopped", load: keyed, group: "shipping",
		steps: []step{{stagger, stopProducer}}, undo: send(keyed),
		want: unexplainedSilence, wantPolling: unexplainedSilence,
	},
	{
		name: "images", description: "messages grew", load: keyed, configs: map[string]*string{"max.message.bytes": new("20000")},
		steps: []step{{2 * stagger, send(load{rate: 20, size: 25_000, keys: 1000})}}, undo: send(keyed),
		want: answer{kind: "topicSilent", severity: "warning", cause: `large|oversized|size`}, wantPolling: unexplainedSilence,
	},
	{
		name: "legacy", description: "retired", load: keyed, isPermanent: true,
		steps: []step{{3 * stagger, stopProducer}, {3*stagger + time.Minute, denyWrites}},
		want:  unexplainedSilence, wantPolling: unexplainedSilence,
	},
	{
		name: "invoices", description: "limit lowered", load: keyed,
		steps: []step{{4 * stagger, setConfig("max.message.bytes", "500")}},
		want:  answer{kind: "topicSilent", severity: "critical", cause: `max\.message\.bytes`, pages: 1}, wantPolling: unexplainedSilence,
	},
	{
		name: "events", description: "compacted", load: keyless,
		steps: []step{{5 * stagger, setConfig("cleanup.policy", "compact")}},
		want:  answer{kind: "topicSilent", severity: "critical", cause: `compact`, pages: 1}, wantPolling: unexplainedSilence,
	},
	{name: "audits", description: "healthy, 1 per second", load: load{rate: 1, size: 100}, group: "archive"},
	{name: "clicks", description: "healthy, 500 per second", load: load{rate: 500, size: 100}},
	{
		name: "searches", description: "rolling restart", load: keyless,
		steps: []step{
			{-warmUp, startSecond},
			{time.Minute, stopProducer}, {90 * time.Second, send(keyless)},
			{2 * time.Minute, stopSecond}, {150 * time.Second, startSecond},
		},
	},
}

func send(l load) action {
	return func(t *testing.T, _ *world, producers library, topic string) { producers.send(t, topic, topic, l) }
}

func stopProducer(t *testing.T, _ *world, producers library, topic string) { producers.stop(t, topic) }

func startSecond(t *testing.T, _ *world, producers library, topic string) {
	producers.send(t, topic+"-2", topic, keyless)
}

func stopSecond(t *testing.T, _ *world, producers library, topic string) {
	producers.stop(t, topic+"-2")
}

func denyWrites(t *testing.T, w *world, _ library, topic string) {
	w.Revoke(t, testbed.Allow(topic, kadm.OpWrite).Topics(topic))
}

// limitByteRate allows a tenth of the keyed load, half on each broker.
func limitByteRate(t *testing.T, w *world, _ library, topic string) {
	results, err := w.Admin().AlterClientQuotas(t.Context(), []kadm.AlterClientQuotaEntry{{
		Entity: kadm.ClientQuotaEntity{{Type: "user", Name: &topic}},
		Ops:    []kadm.AlterClientQuotaOp{{Key: "producer_byte_rate", Value: 1000}},
	}})
	require.NoError(t, err)
	require.NoError(t, results[0].Err)
}

func setConfig(name, value string) action {
	return func(t *testing.T, w *world, _ library, topic string) {
		results, err := w.Admin().AlterTopicConfigs(t.Context(), []kadm.AlterConfig{{Name: name, Value: &value}}, topic)
		require.NoError(t, err)
		require.NoError(t, results[0].Err)
	}
}
