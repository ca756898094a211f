package group

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/ruletest"
)

func TestResetNeedsItsTargetInTheLog(t *testing.T) {
	skip := &groups.OffsetEvent{Kind: groups.OffsetsAdvancedWhileEmpty, Topic: "orders", From: 20, To: 9000, Distance: 8980, First: now}
	rewind := &groups.OffsetEvent{Kind: groups.OffsetsRewound, Topic: "orders", From: 9000, To: 20, Distance: 8980, First: now}
	const offered = "reset it to the previous offsets"
	for name, c := range map[string]struct {
		event  *groups.OffsetEvent
		change func(*diagnosis)
		want   string
	}{
		"a skip":                    {skip, func(*diagnosis) {}, offered},
		"the offset was deleted":    {skip, func(d *diagnosis) { d.lag.Partitions[0].Start = 21 }, "now starts at 21"},
		"the log is not measured":   {skip, func(d *diagnosis) { d.lag = nil }, "still has offset 20"},
		"a rewind":                  {rewind, func(*diagnosis) {}, offered},
		"the log is shorter":        {rewind, func(d *diagnosis) { d.lag.Partitions[0].End = 100 }, "would skip new messages"},
		"an election truncated it":  {rewind, func(d *diagnosis) { d.changeOrders(delta.LeaderUnclean, minute) }, "would skip new messages"},
		"nothing shows its history": {rewind, func(d *diagnosis) { d.lag, d.NoMetadata = nil, true }, "check that the log"},
	} {
		t.Run(name, func(t *testing.T) {
			d := healthy(newCluster(t))
			c.change(d)
			ruletest.AssertAdvice(t, d.adviseOnReset(c.event), c.want, c.want == offered)
		})
	}
}

func TestRemedyIsNotOfferedAfterATransactionsDeadline(t *testing.T) {
	for _, c := range []struct {
		timeoutMs    int32
		ending, want string
	}{
		{15 * minute, "", "or restart it"},
		{15 * minute, "PrepareCommit", "Only its transaction coordinator can end it"},
		{10*minute - second, "", "Only its transaction coordinator can end it"},
		{minute, "", "broker 1, for failed transaction markers. Then move the leader of __transaction_state-0"},
		{minute, "PrepareAbort", "broker 1, for failed transaction markers"},
	} {
		d := withTransactionsTopic.play(t)
		p := d.stall(0, 9, onsetAgo)
		p.Note = lag.OpenTransaction
		p.Transaction = &lag.Transaction{ID: "billing-1", StartedAt: now - onsetAgo, TimeoutMs: c.timeoutMs, Ending: c.ending}
		d.run()
		f := d.Findings[0]
		assert.Contains(t, f.Text.Remedy, c.want)
		assert.Equal(t, c.want == "or restart it", strings.Contains(f.Text.Remedy, "transaction.timeout.ms"), f.Text.Remedy)
		assert.Equal(t, c.timeoutMs == minute, f.Place == inCluster, c)
	}
}

var withTransactionsTopic = changeLog{before: []string{
	fmt.Sprintf(`TopicRecord {"name":%q,"topicId":"$70"}`, kafka.TransactionsTopic),
	`PartitionRecord {"topicId":"$70","partitionId":0,"replicas":[1,2],"isr":[1,2],"leader":1}`,
}}

func TestPendingCommitPointsToAStuckCoordinator(t *testing.T) {
	refuse := func(d *diagnosis) {
		const concurrentTransactions = 51
		d.surroundings.client = &clientfacts.Facts{Group: d.ID, HasLog: true, Events: []clientfacts.Event{{
			Kind: clientfacts.ClientError, Code: concurrentTransactions, Count: 8, Since: now - 8*minute, Last: now - minute, Repeats: true,
			Partition: -1, Offset: -1,
		}}}
	}
	limitTimeout := func(ms string) func(*diagnosis) {
		return func(d *diagnosis) {
			d.Configs.Told = new(brokerconfig.Told).With(1, []brokerconfig.Config{{Name: "transaction.max.timeout.ms", Value: ms}})
		}
	}
	for name, c := range map[string]struct {
		change  func(*diagnosis)
		isStuck bool
	}{
		"the timeout is unknown":          {func(*diagnosis) {}, false},
		"the timeout may be longer":       {limitTimeout("900000"), false},
		"every possible timeout has run":  {limitTimeout("300000"), true},
		"restarted producers are refused": {refuse, true},
	} {
		d := withTransactionsTopic.play(t)
		d.haltAll()
		d.pending = []groups.CommittedOffset{{Topic: "orders", Offset: 60, ProducerID: 7, CommitTimestamp: now - onsetAgo}}
		c.change(d)
		d.run()
		f := d.Findings[0]
		assert.Equal(t, c.isStuck, strings.Contains(f.Text.Summary, "the transaction coordinator has not ended"), name)
		assert.Equal(t, c.isStuck, f.Place == inCluster, name)
		assert.Contains(t, f.Text.Remedy, "transaction coordinator", name)
		assert.NotRegexp(t, `(?i)\b(restart|wait)\b`, f.Text.Remedy, name)
	}
}
