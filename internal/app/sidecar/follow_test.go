package sidecar

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/launch"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/web/api"
)

// source is a configuration source that the test can change.
type source struct {
	mu  sync.Mutex
	c   *config.Config
	err error
}

func (s *source) set(c *config.Config, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.c, s.err = c, err
}

func (s *source) load() (*config.Config, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.c, s.err
}

func freeAddress(t *testing.T) string {
	ports, err := realkafka.FreePorts(1)
	require.NoError(t, err)
	return fmt.Sprintf("127.0.0.1:%d", ports[0])
}

// reachable returns a valid configuration for a Kafka cluster that is down. It also opens an unrelated listener on this
// host, as in a pod whose broker has started.
func reachable(t *testing.T, listen string) *config.Config {
	other, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, other.Close()) })
	c := config.Default()
	c.Kafka.Bootstrap, c.Metadata.Controllers = []string{freeAddress(t)}, []string{freeAddress(t)}
	c.HTTP.Listen, c.Admin.Listen = listen, ""
	return c
}

// readiness returns the reasons from /readyz, or nil if the request fails.
func readiness(address string) []api.Reason {
	resp, err := http.Get("http://" + address + "/readyz")
	if err != nil {
		return nil
	}
	defer resp.Body.Close()
	var body struct{ Reasons []api.Reason }
	if json.NewDecoder(resp.Body).Decode(&body) != nil {
		return nil
	}
	return body.Reasons
}

func healthy(address string) bool {
	resp, err := http.Get("http://" + address + "/healthz")
	return err == nil && resp.Body.Close() == nil && resp.StatusCode == http.StatusOK
}

// With an invalid configuration, the process keeps running and reports the problem. It then picks up each change to the
// configuration, including a new listen address.
func TestFollow(t *testing.T) {
	first, second := freeAddress(t), freeAddress(t)
	s := &source{err: errors.New(`"kafka.bootstap" is not known, is "kafka.bootstrap" meant?`)}
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		Follow(ctx, Following{
			Load: s.load, Listen: first, Every: 10 * time.Millisecond, Version: "test",
			Log: func(*config.Config) *slog.Logger { return slog.New(slog.DiscardHandler) },
		})
	}()
	reports := func(address, what string) func() bool {
		return func() bool {
			for _, r := range readiness(address) {
				if strings.Contains(r.What, what) {
					return healthy(address)
				}
			}
			return false
		}
	}
	wrong := `the configuration is invalid: "kafka.bootstap" is not known, is "kafka.bootstrap" meant?`
	await.True(t, "a process that never had a configuration", reports(first, wrong))

	noDir := reachable(t, first)
	noDir.Store.Dir = "/dev/null"
	s.set(noDir, nil)
	await.True(t, "one that cannot work", reports(first, "the instance cannot start: open the store: "))

	works := reachable(t, first)
	works.Store.Dir = t.TempDir()
	s.set(works, nil)
	kafkaDown := "__consumer_offsets" // any reason that mentions the topic
	await.True(t, "a configuration that was corrected", reports(first, kafkaDown))

	s.set(nil, errors.New("torn"))
	await.True(t, "one that has become wrong", reports(first, "the configuration is invalid: torn"))
	require.Greater(t, len(readiness(first)), 1, "the previous configuration is still in effect")

	moved := reachable(t, second)
	moved.Store.Dir = works.Store.Dir + "/." // the same store, which only one sidecar can open at a time
	s.set(moved, nil)
	await.True(t, "another address", reports(second, kafkaDown))
	require.Empty(t, readiness(first))

	broken := filepath.Join(t.TempDir(), "broken")
	require.NoError(t, os.WriteFile(broken, nil, 0o600))
	for what, change := range map[string]func(*config.Config){
		"http.tls.cert-file: open /not/there: ": func(c *config.Config) { c.HTTP.TLS.CertFile, c.HTTP.TLS.KeyFile = "/not/there", broken },
		"read " + broken + ": ":                 func(c *config.Config) { c.HTTP.TokenFile = broken },
		"start the Admin API endpoint: ":        func(c *config.Config) { c.Admin.TLS.CertFile, c.Admin.TLS.KeyFile = broken, broken },
		"open the store: ":                      func(c *config.Config) { c.Store.Dir = "/dev/null" },
	} {
		changed := reachable(t, first)
		change(changed)
		s.set(changed, nil)
		await.True(t, what, reports(second, "the configuration is invalid: "+what))
		require.Greater(t, len(readiness(second)), 1, "the previous configuration is still in effect")
	}
	require.NoError(t, os.WriteFile(broken, []byte("secret"), 0o600))
	corrected := reachable(t, first)
	corrected.HTTP.TokenFile = broken
	s.set(corrected, nil)
	await.True(t, "what was broken is not any more", reports(first, kafkaDown))

	stop()
	<-ended
	require.Empty(t, readiness(first))
}

// The token may come from an optional Secret, which does not exist yet.
func TestFollowStartsWithoutTheToken(t *testing.T) {
	c := reachable(t, freeAddress(t))
	c.HTTP.TokenFile = filepath.Join(t.TempDir(), "token")
	ctx, stop := context.WithCancel(t.Context())
	var following sync.WaitGroup
	defer following.Wait()
	defer stop()
	following.Go(func() {
		Follow(ctx, Following{
			Load: func() (*config.Config, error) { return c, nil }, Listen: c.HTTP.Listen,
			Log: func(*config.Config) *slog.Logger { return slog.New(slog.DiscardHandler) },
		})
	})
	warns := func(want bool) func() bool {
		return func() bool {
			status, err := launch.Get("http://" + c.HTTP.Listen + "/v1/status")
			return err == nil && strings.Contains(string(status), c.HTTP.TokenFile+" is missing") == want
		}
	}
	await.True(t, "status reports the file", warns(true))
	require.NoError(t, os.WriteFile(c.HTTP.TokenFile, []byte("secret"), 0o600))
	await.True(t, "the token is picked up", warns(false))
}

// A sidecar starts although its pod does not mount the notification Secret yet, and reports the file until it appears.
func TestFollowStartsWithoutNotificationFiles(t *testing.T) {
	address := freeAddress(t)
	c := reachable(t, address)
	c.Notify.Webhook.URLFile = filepath.Join(t.TempDir(), "url")
	c.Notify.Alertmanager.URL = config.Secret("http://" + address)
	initial := withoutUnreadableReceivers(*c).Notify
	require.True(t, initial.Alertmanager.Enabled())
	require.False(t, initial.Webhook.Enabled())

	var following sync.WaitGroup
	t.Cleanup(following.Wait)
	following.Go(func() {
		Follow(t.Context(), Following{
			Load: (&source{c: c}).load, Listen: address, Every: 10 * time.Millisecond, Version: "test",
			Log: func(*config.Config) *slog.Logger { return slog.New(slog.DiscardHandler) },
		})
	})
	runs := func(reportsFile bool) func() bool {
		return func() bool {
			reasons := fmt.Sprint(readiness(address))
			return strings.Contains(reasons, "__consumer_offsets") && strings.Contains(reasons, "notify.webhook.url-file") == reportsFile
		}
	}
	await.True(t, "the sidecar runs, and reports the file", runs(true))
	require.NoError(t, os.WriteFile(c.Notify.Webhook.URLFile, []byte("http://"+address), 0o600))
	await.True(t, "the sidecar no longer reports the file", runs(false))
}
