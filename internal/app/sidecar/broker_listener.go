package sidecar

import (
	"bufio"
	"context"
	"log/slog"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/platform/pause"
)

// awaitBrokerListener waits until another process is listening on a port, if the sidecar shares its network namespace
// with a broker. In a pod, the sidecar starts before the broker and keeps running while the broker restarts. The
// sidecar must not take a port that an agent in the broker's JVM needs, or the broker would fail to start.
func (s *Sidecar) awaitBrokerListener(ctx context.Context) {
	if s.follows {
		awaitOtherListener(ctx, s.config, s.log)
	}
}

// awaitOtherListener waits until a port other than the sidecar's is listening, if c has a local bootstrap address.
func awaitOtherListener(ctx context.Context, c *config.Config, log *slog.Logger) {
	if !slices.ContainsFunc(c.Kafka.Bootstrap, isLoopback) {
		return
	}
	own := []int{portOf(c.HTTP.Listen), portOf(c.Admin.Listen)}
	for logged := false; !anotherListens(own, "/proc/net/tcp", "/proc/net/tcp6"); logged = true {
		if !logged {
			log.Info("waiting for the broker to start listening before opening ports")
		}
		if pause.For(ctx, time.Second) != nil {
			return
		}
	}
}

func isLoopback(address string) bool {
	host, _, err := net.SplitHostPort(address)
	ip := net.ParseIP(host)
	return err == nil && (host == "localhost" || ip != nil && ip.IsLoopback())
}

// anotherListens reports whether the kernel's socket tables show a listener on a port that is not listed in own. It
// returns true if no table is available, so that the caller does not wait for something that it cannot observe.
func anotherListens(own []int, tables ...string) bool {
	const listens = "0A"
	seen := false
	for _, table := range tables {
		f, err := os.Open(table)
		if err != nil {
			continue
		}
		seen = true
		for lines := bufio.NewScanner(f); lines.Scan(); {
			fields := strings.Fields(lines.Text()) // slot, local address, remote address, state
			if len(fields) < 4 || fields[3] != listens {
				continue
			}
			_, hex, _ := strings.Cut(fields[1], ":")
			if port, err := strconv.ParseUint(hex, 16, 16); err == nil && !slices.Contains(own, int(port)) {
				_ = f.Close() // opened read-only
				return true
			}
		}
		_ = f.Close()
	}
	return !seen
}
