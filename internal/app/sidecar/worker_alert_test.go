package sidecar

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/platform/supervisor"
	"github.com/kraftside/kraftside/test/harness/simcluster"
)

// supervised runs the worker alert of one process after another, in simulated time.
type supervised struct {
	t      *testing.T
	config *config.Config

	mu       sync.Mutex
	received []string
	ids      map[string]bool
}

func simulateSupervised(t *testing.T, test func(*supervised)) {
	synctest.Test(t, func(t *testing.T) {
		s := &supervised{t: t, config: config.Default(), ids: make(map[string]bool)}
		network := simcluster.NewNetwork(new(simcluster.Recording), 0)
		listener, err := network.Listen("tcp", "127.0.0.1:80")
		require.NoError(t, err)
		server := &http.Server{Handler: s}
		go func() { _ = server.Serve(listener) }()
		defer server.Close()
		s.config.Network, s.config.Notify.Webhook.URL, s.config.Store.Dir = network, "http://127.0.0.1:80", t.TempDir()
		test(s)
		assert.LessOrEqual(t, len(s.ids), 1, "all messages have the same ID")
	})
}

func (s *supervised) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	var m struct{ ID, Status, Severity, Kind string }
	assert.NoError(s.t, json.NewDecoder(r.Body).Decode(&m))
	s.mu.Lock()
	defer s.mu.Unlock()
	s.received, s.ids[m.ID] = append(s.received, m.Status+" "+m.Severity+" "+m.Kind), true
}

// run runs one process, and then signals it to stop.
func (s *supervised) run(role supervisor.Role, state supervisor.State, lifetime time.Duration) {
	ctx, stop := context.WithTimeout(s.t.Context(), lifetime)
	defer stop()
	switch a := openWorkerAlert(s.config, &state, "test", slog.New(slog.DiscardHandler)); {
	case a == nil:
	case role == supervisor.Standby:
		a.runInStandby(ctx, &state)
	default:
		a.runInWorker(ctx, &state)
	}
	<-ctx.Done()
}

// failed returns the state after the given number of consecutive failures, with the next attempt in 30 minutes.
func failed(times int) supervisor.State {
	return supervisor.State{
		Last: supervisor.Failure{Cause: supervisor.Memory}, FailedAt: time.Now(), Failures: times, Streak: times,
		RetryAt: time.Now().Add(30 * time.Minute),
	}
}

const workerFiring, workerResolved = "firing critical workerDown", "resolved critical workerDown"

func TestWorkerThatKeepsFailingPagesOnce(t *testing.T) {
	simulateSupervised(t, func(s *supervised) {
		s.run(supervisor.Standby, failed(2), 30*time.Minute)
		require.Empty(s.t, s.received)
		for times := 3; times <= 5; times++ { // each worker in between is killed before it has run for long
			s.run(supervisor.Standby, failed(times), 30*time.Minute)
		}
		require.Equal(s.t, []string{workerFiring}, s.received)

		var worker sync.WaitGroup
		worker.Go(func() { s.run(supervisor.Worker, supervisor.State{}, time.Hour) })
		<-time.After(supervisor.StableAfter - time.Second)
		s.mu.Lock()
		assert.Equal(s.t, []string{workerFiring}, s.received)
		s.mu.Unlock()
		worker.Wait()
		s.run(supervisor.Worker, supervisor.State{}, time.Hour)
		require.Equal(s.t, []string{workerFiring, workerResolved}, s.received)
	})
}

func TestWorkerAlertResolvesBeforeThePodIsDeleted(t *testing.T) {
	simulateSupervised(t, func(s *supervised) {
		s.run(supervisor.Standby, failed(3), time.Minute)
		require.Equal(s.t, []string{workerFiring, workerResolved}, s.received)
	})
}

func TestWorkerAlertResolvesWithoutAStore(t *testing.T) {
	simulateSupervised(t, func(s *supervised) {
		s.config.Store.Dir = ""
		state := failed(3)
		s.run(supervisor.Standby, state, 30*time.Minute)
		s.run(supervisor.Worker, state, time.Hour)
		require.Equal(s.t, []string{workerFiring, workerResolved}, s.received)
	})
}

func TestWorkerAlertHasTheClusterIDThatAWorkerSaw(t *testing.T) {
	simulateSupervised(t, func(s *supervised) {
		s.config.Kafka.Bootstrap = []string{"kafka:9092"}
		require.NoError(s.t, saveClusterID(s.config, "MkU3OEVBNTcwNTJENDM2Qk"))
		a := openWorkerAlert(s.config, new(failed(3)), "test", slog.New(slog.DiscardHandler))
		defer a.stop()
		assert.Equal(s.t, "MkU3OEVBNTcwNTJENDM2Qk", a.alert.Cluster)
	})
}
