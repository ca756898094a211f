package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/kraftside/kraftside/test/bench/process"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// sidecar is a ready sidecar on the first core.
type sidecar struct {
	*process.Sidecar
	notifications atomic.Int64 // requests to its webhook
}

// withSidecar calls use while a sidecar with the given flags is running. Consecutive sidecars share a store, so that each
// resumes where the previous one stopped.
func (b *bench) withSidecar(ctx context.Context, flags []string, use func(*sidecar) error) (err error) {
	s := new(sidecar)
	webhook := httptest.NewServer(http.HandlerFunc(s.printNotification))
	defer webhook.Close()
	urlFile := filepath.Join(b.dir, "webhook-url")
	if err := os.WriteFile(urlFile, []byte(webhook.URL), 0o600); err != nil {
		return err
	}
	ports, err := realkafka.FreePorts(1)
	if err != nil {
		return err
	}
	address := fmt.Sprintf("127.0.0.1:%d", ports[0])
	cmd := exec.Command("taskset", "--cpu-list", "0", *program, "run", "--http.listen", address, "--admin.listen", "",
		"--log.level", "warn", "--store.dir", filepath.Join(b.dir, "store"), "--notify.webhook.url-file", urlFile)
	cmd.Args = append(cmd.Args, process.Kafka(b.cluster.Bootstrap(), b.cluster.ControllerBootstrap())...)
	cmd.Args = append(cmd.Args, flags...)
	cmd.Stderr = os.Stderr
	if s.Sidecar, err = process.StartOther(cmd, address); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Stop()) }()
	if err := s.awaitReady(ctx); err != nil {
		return err
	}
	return use(s)
}

func (s *sidecar) awaitReady(ctx context.Context) error {
	return s.Await(ctx, 5*time.Minute, 500*time.Millisecond, "/readyz")
}

func (s *sidecar) printNotification(_ http.ResponseWriter, r *http.Request) {
	s.notifications.Add(1)
	body, err := io.ReadAll(r.Body)
	if err != nil {
		fmt.Println("webhook:", err)
		return
	}
	fmt.Printf("webhook: %s\n", body)
}

// metrics returns the samples at /metrics by series.
func (s *sidecar) metrics(ctx context.Context) (map[string]float64, error) {
	body, err := s.Get(ctx, "/metrics")
	if err != nil {
		return nil, err
	}
	samples := make(map[string]float64)
	for line := range strings.Lines(string(body)) {
		space := strings.LastIndexByte(line, ' ')
		if space < 0 || strings.HasPrefix(line, "#") {
			continue
		}
		if samples[line[:space]], err = strconv.ParseFloat(strings.TrimSpace(line[space:]), 64); err != nil {
			return nil, fmt.Errorf("/metrics: %q: %w", line, err)
		}
	}
	return samples, nil
}
