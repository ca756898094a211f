package brokerconfig_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

func TestUncleanElectionIsCertainOnlyFromTheControllers(t *testing.T) {
	c := webtest.New(t, pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode})
	c.Metadata(`RegisterControllerRecord {"controllerId":1}`, `RegisterControllerRecord {"controllerId":2}`)
	var told *brokerconfig.Told
	report := func(id kafka.NodeID, value string) [2]bool {
		told = told.With(id, []brokerconfig.Config{{Name: "unclean.leader.election.enable", Value: value}})
		m := c.View().Image
		isEnabled, isCertain := brokerconfig.Configs{Log: m.Configs(), Told: told}.UncleanElection("orders", m.Cluster())
		return [2]bool{isEnabled, isCertain}
	}
	assert.Equal(t, [2]bool{false, false}, report(4, "false"), "a broker that is no controller")
	assert.Equal(t, [2]bool{false, false}, report(1, "false"))
	assert.Equal(t, [2]bool{false, true}, report(2, "false"))
	assert.Equal(t, [2]bool{true, true}, report(2, "true"), "either may become the active controller")
}
