package cluster_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/diagnose/cluster"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/clustertest"
	"github.com/kraftside/kraftside/test/harness/lagtest"
	"github.com/kraftside/kraftside/test/harness/ruletest"
)

func TestDiskIsReplacedOnlyIfItsPartitionsHaveOtherCopies(t *testing.T) {
	for id, want := range map[kafka.NodeID]string{1: "replace the disk", 3: "the only complete copy of 1 partition"} {
		c := clustertest.New(t)
		c.Crash(id)
		disk := diskWith(40, nil)
		disk.Fault, disk.FaultSince = readings.DiskIOError, c.In(0)
		c.ReadDisksAt(c.In(0), id, disk)
		found := c.Checker().CheckCluster().Findings
		require.NotEmpty(t, found)
		ruletest.AssertAdvice(t, found[0].Text.Remedy, want, id == 1)
	}
}

func TestShorterRetentionNeedsAllPreconditions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const deletes = "cleanup.policy=delete retention.ms=604800000"
		topics := map[string]struct{ settings, want string }{
			"orders":                {deletes, "You can also shorten its retention."},
			"clicks":                {deletes, "A retention below 21 min would delete messages that archive has not consumed. A shorter one also affects billing."},
			"unread":                {deletes, "No group consumes it"},
			"unknown":               {"", "check its cleanup.policy"},
			"ledger":                {deletes + " retention.ms=-1", "no known retention limit"},
			"inherited":             {"cleanup.policy=delete", "no known retention limit"},
			"windows":               {"cleanup.policy=compact,delete retention.ms=60000000", "It is compacted"},
			"shop-join-changelog":   {deletes, "a framework's state"},
			"shop-join-repartition": {deletes, "a framework's state"},
			"_schemas":              {deletes, "a framework's state"},
			"tiered":                {deletes + " remote.storage.enable=true", "If uploads work, lower local.retention.ms"},
			"frozen":                {deletes + " remote.storage.enable=true remote.log.copy.disable=true", "uploads to tiered storage are disabled"},
			kafka.ShareStateTopic:   {deletes, "Do not change its retention."},
		}
		w := lagtest.New(t, nil)
		for name, topic := range topics {
			w.Topic(name, 1, strings.Fields(strings.ReplaceAll(topic.settings, "=", " "))...)
			if name != "unread" {
				w.Reader("live-"+name, name, 100)
			}
		}
		w.Reader("archive", "clicks", 0)
		w.Reader("billing", "clicks", 0.5)
		w.Run(20*time.Minute + 30*time.Second)
		advise := func(topic string, scope pipeline.Scope) string {
			view := *w.View()
			view.Scope = scope
			if scope == pipeline.Local {
				view.Partitions = nil
			}
			disk := diskWith(91, &readings.Filling{Filler: &readings.Filler{Topic: topic, Bytes: 300 * gib}})
			return cluster.AdviseOnFiller(engine.NewShared(&view, time.Now(), w.Tracker), &disk)
		}
		for name, topic := range topics {
			ruletest.AssertAdvice(t, advise(name, pipeline.All), topic.want, name == "orders")
		}
		ruletest.AssertAdvice(t, advise("orders", pipeline.Local), "does not see all", false)
	})
}
