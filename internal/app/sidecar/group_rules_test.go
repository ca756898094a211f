package sidecar

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/web/api"
)

// rulesFile returns a loader for a configuration file, and a function that replaces the file's rules.
func rulesFile(t *testing.T, listen string, args ...string) (load func() (*config.Config, error), write func(rules string)) {
	path, c := filepath.Join(t.TempDir(), "kraftside.yaml"), reachable(t, listen)
	flags := pflag.NewFlagSet("run", pflag.ContinueOnError)
	loader := config.NewLoader(flags)
	require.NoError(t, flags.Parse(append(args, "--config", path, "--kafka.bootstrap", c.Kafka.Bootstrap[0],
		"--http.listen", listen, "--admin.listen=")))
	return func() (*config.Config, error) { return loader.Load(nil) }, func(rules string) {
		require.NoError(t, os.WriteFile(path+".new", fmt.Appendf(nil, "groups:\n  rules: %s\n", rules), 0o600))
		require.NoError(t, os.Rename(path+".new", path))
	}
}

func TestRulesAreReloaded(t *testing.T) {
	load, write := rulesFile(t, freeAddress(t))
	write("[{match: g, labels: {team: a}}]")
	c, err := load()
	require.NoError(t, err)
	s, err := prepare(c, "", "test", slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	defer s.close()
	teamAfter := func(rules string) string {
		write(rules)
		s.reloadRules()
		s.reloadRules()
		return s.groupRules().For("g").Labels["team"]
	}
	first := s.groupRules()
	require.Equal(t, "a", teamAfter("[{match: g, labels: {team: a}}] # a comment"))
	require.Same(t, first, s.groupRules(), "unchanged rules keep their cache")
	require.Equal(t, "b", teamAfter("[{match: g, labels: {team: b}}]"))

	require.Equal(t, "b", teamAfter("[{match: g, labels: {job: c}}]"))
	require.Len(t, s.warnings(), 1)
	require.Contains(t, s.warnings()[0].What, "kraftside.yaml:2: groups.rules: rule 1: the label name job is reserved")

	require.Empty(t, teamAfter("[]"))
	require.Empty(t, s.warnings())
}

func TestTopicRulesAreReloadedWhileAFlagSetsGroupRules(t *testing.T) {
	load, write := rulesFile(t, freeAddress(t), "--groups.rules=[{match: g, ignore: true}]")
	write("[]")
	c, err := load()
	require.NoError(t, err)
	s, err := prepare(c, "", "test", slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	defer s.close()
	write("[]\ntopics: {rules: [{match: t, max-silence: 1h}]}")
	s.reloadRules()
	s.reloadRules()
	require.Equal(t, time.Hour, s.groupRules().ForTopic("t").MaxSilence)
	require.True(t, s.groupRules().For("g").Ignore)

	require.NotNil(t, s.newTrafficWatcher())
	s.config.Topics.Traffic = false
	require.Nil(t, s.newTrafficWatcher())
}

func TestFollowDoesNotRestartForRules(t *testing.T) {
	address := freeAddress(t)
	load, write := rulesFile(t, address)
	write("[]")
	var loads, loggers atomic.Int64 // every sidecar gets a new logger
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		Follow(ctx, Following{
			Listen: address, Every: 10 * time.Millisecond,
			Load: func() (*config.Config, error) { loads.Add(1); return load() },
			Log:  func(*config.Config) *slog.Logger { loggers.Add(1); return slog.New(slog.DiscardHandler) },
		})
	}()
	defer func() { stop(); <-ended }()
	await.True(t, "the sidecar", func() bool { return healthy(address) })
	started := loggers.Load()
	for _, rules := range []string{"[{match: g, ignore: true}]", "[]\ntopics: {rules: [{match: t, ignore: true}]}", "[{match: g}]"} {
		write(rules)
		before := loads.Load()
		await.True(t, "a reload", func() bool { return loads.Load() > before+2 })
		require.Equal(t, started, loggers.Load(), rules)
	}
	await.True(t, "the warning", func() bool { return len(warningsAt(address)) == 1 })
	for _, r := range readiness(address) {
		require.NotContains(t, r.What, "groups.rules", "invalid rules do not affect readiness")
	}
}

// warningsAt returns the warnings from /readyz, or nil if the request fails.
func warningsAt(address string) []api.Reason {
	resp, err := http.Get("http://" + address + "/readyz")
	if err != nil {
		return nil
	}
	defer resp.Body.Close()
	var body struct{ Warnings []api.Reason }
	_ = json.NewDecoder(resp.Body).Decode(&body) // the caller retries
	return body.Warnings
}

func TestIgnoreRuleEndsWithoutAReload(t *testing.T) {
	load, write := rulesFile(t, freeAddress(t))
	write("[{match: g, ignore: true, until: 2100-01-01T00:00:00Z}]")
	c, err := load()
	require.NoError(t, err)
	r := newLiveRules(c)
	require.True(t, r.list.Load().For("g").Ignore)
	r.apply(c.Groups.Rules[0].Until)
	require.False(t, r.list.Load().For("g").Ignore)
}
