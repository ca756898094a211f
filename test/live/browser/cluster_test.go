//go:build e2e && unix

package browser

import (
	"fmt"
	"testing"
	"time"

	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

func TestCluster(t *testing.T) { playCluster(t, "cluster") }

func TestVerdicts(t *testing.T) { playCluster(t, "verdicts") }

// playCluster shows three combined nodes and a fourth broker, and then takes node 3 down.
func playCluster(t testing.TB, spec string) {
	c := webtest.New(t, pipeline.Options{NodeID: kafka.NoNode, Scope: pipeline.All})
	write := func(records ...string) {
		c.Metadata(records...)
		c.MetadataProgress(metadatalog.Progress{
			Leader: 1, LeaderEpoch: 1, HighWatermark: c.View().Image.Provenance().Offset + 1,
		})
	}
	for i, rack := range []string{"zone-a", "zone-b", "zone-c", "zone-a"} {
		write(fmt.Sprintf(`RegisterBrokerRecord {"brokerId":%d,"brokerEpoch":1,"fenced":false,"rack":%q}`, i+1, rack))
		c.BrokerTold(kafka.NodeID(i+1), []brokerconfig.Config{{Name: "min.insync.replicas", Value: "1"}})
	}
	write(
		`FeatureLevelRecord {"name":"metadata.version","featureLevel":29}`,
		`RegisterControllerRecord {"controllerId":1}`,
		`RegisterControllerRecord {"controllerId":2}`,
		`RegisterControllerRecord {"controllerId":3}`,
		`TopicRecord {"name":"orders","topicId":"$1"}`,
		`ConfigRecord {"resourceType":2,"resourceName":"orders","name":"min.insync.replicas","value":"2"}`,
		`PartitionRecord {"topicId":"$1","partitionId":0,"replicas":[1,2,3],"isr":[1,2,3],"leader":1}`,
		`TopicRecord {"name":"audit","topicId":"$2"}`,
		`PartitionRecord {"topicId":"$2","partitionId":0,"replicas":[3,4],"isr":[3,4],"leader":3}`,
		`PartitionRecord {"topicId":"$2","partitionId":1,"replicas":[2,3],"isr":[2,3],"leader":2}`,
	)
	o := web.Options{
		Access: web.Access{AllowAnonymous: true}, ClusterName: "prod",
		ClusterID: func() string { return "MkU3OEVBNTcwNTJENDM2Qk" },
	}
	play(t, spec, behindProxy(t, c, o), func() {
		write(
			`PartitionChangeRecord {"topicId":"$2","partitionId":0,"isr":[3]}`, // broker 4 fell behind first
			`PartitionChangeRecord {"topicId":"$2","partitionId":0,"isr":[],"leader":-1,`+
				`"eligibleLeaderReplicas":[3],"lastKnownElr":[3]}`,
			`PartitionChangeRecord {"topicId":"$2","partitionId":1,"isr":[2]}`,
			`PartitionChangeRecord {"topicId":"$1","partitionId":0,"isr":[1,2]}`,
			`BrokerRegistrationChangeRecord {"brokerId":3,"brokerEpoch":1,"fenced":1}`,
		)
		c.SetReplication([]metadatalog.Replication{
			{Voter: 1}, {Voter: 2, Lag: 1}, {Voter: 3, Lag: 29, SinceFetch: 12 * time.Second},
		})
	})
}
