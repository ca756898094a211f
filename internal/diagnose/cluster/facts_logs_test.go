package cluster_test

import (
	"time"

	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/logs/logdigest"
	"github.com/kraftside/kraftside/internal/logs/logline"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/clustertest"
)

// logsFromNowOn makes a broker log an entry every second, until CheckRule checks the case. The golden files show only its logger and class.
func logsFromNowOn(c *clustertest.Cluster, id, leader kafka.NodeID) {
	period := logdigest.Span{First: c.In(0), Last: c.In(clustertest.UntilChecked)}
	row := logdigest.Row{
		Hash: 1, Level: logline.Error, Leader: leader, Line: "forged text", Root: "TopicAuthorizationException: forged text",
		Logger: "kafka.server.ReplicaFetcherThread", Bursts: []logdigest.Burst{{Span: period, Count: 300}},
	}
	period.First = c.In(-time.Hour)
	c.Readings.Update(id, func(n *readings.Node) { n.Digest = &logdigest.Digest{Covered: period, Rows: []logdigest.Row{row}} })
}
