//go:build e2e && unix

package scenarios

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/app/sidecar"
	"github.com/kraftside/kraftside/internal/config"
)

// TestRemedies runs the trials of each ward on its own cluster. Select some with -run TestRemedies/WARD/TRIAL.
func TestRemedies(t *testing.T) {
	for _, w := range wards() {
		t.Run(w.name, w.run)
	}
}

func (w ward) run(t *testing.T) {
	c := startCluster(t, w.cluster)
	if w.cluster.prepare != nil {
		w.cluster.prepare(&reproduction{testCluster: c, t: t})
	}
	address := watch(t, c)
	var finished sync.WaitGroup
	defer finished.Wait()
	for _, one := range w.trials {
		started := make(chan bool, 2)
		finished.Go(func() { // unlike t.Parallel, this is not limited by -parallel
			t.Run(one.name, func(t *testing.T) {
				started <- true
				s := &reproduction{testCluster: c, t: t, group: one.name}
				if s.run.Scenario = one.name; w.cluster.secured {
					s.group = groupCoordinatedBy(one.name, one.coordinator)
				}
				lib, protocol, _ := strings.Cut(one.client, ", ")
				one.play(&patient{&cell{reproduction: s, client: client{strings.ToLower(lib), protocol}}, "http://" + address})
			})
			started <- false // -run has skipped it
		})
		if <-started {
			time.Sleep(w.interval)
		}
	}
}

// watch runs a sidecar with all opt-ins until the test ends, and returns its address.
func watch(t *testing.T, c *testCluster) string {
	settings := config.Default()
	settings.Kafka.Bootstrap, settings.Groups.Scope = c.Bootstrap(), config.ScopeAll
	settings.Metadata.Source, settings.Metadata.Controllers = config.SourceQuorum, c.ControllerBootstrap()
	settings.HTTP.Listen, settings.Admin.Listen, settings.Store.Dir = freeAddress(t), "", ""
	settings.Lag.FetchBatchHeaders, settings.Connect.StatusTopics = true, []string{"workers-status"}
	for _, id := range c.BrokerIDs() {
		settings.BrokerLog.Files = append(settings.BrokerLog.Files, c.ServerLog(id))
	}
	s, err := sidecar.Start(settings, c.ID, "remedies", slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	t.Log("the sidecar listens on", settings.HTTP.Listen)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { assert.NoError(t, s.Wait(ctx)) })
	t.Cleanup(func() { cancel(); running.Wait() })
	return settings.HTTP.Listen
}
