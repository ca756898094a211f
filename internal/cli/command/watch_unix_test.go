//go:build unix

package command

import (
	"bytes"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
)

// interrupting is a buffer that captures output and sends an interrupt signal to the process that writes it.
type interrupting struct{ bytes.Buffer }

func (w *interrupting) Write(b []byte) (int, error) {
	n, _ := w.Buffer.Write(b)
	return n, syscall.Kill(os.Getpid(), syscall.SIGINT)
}

// TestWatching checks that -w prints a result and exits cleanly when interrupted.
func TestWatching(t *testing.T) {
	t.Chdir(t.TempDir())
	c := &testCluster{t: t, port: "0", sidecars: make(map[kafka.NodeID]*testSidecar)}
	c.start(kafka.NoNode, web.Access{})
	c.sidecars[kafka.NoNode].Metadata(
		`TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`,
		`PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`)
	c.sidecars[kafka.NoNode].Groups(0,
		`5 {"groupId":"g","memberId":"m"} {"clientId":"c","clientHost":"/10.0.0.1","subscribedTopicNames":["orders"]}`,
		`3 {"groupId":"g"} {"epoch":2}`)
	for line, want := range map[string]string{
		"explain g -w": "CRITICAL  g is not consuming", "explain g -w --last 1": "member m (client c, host 10.0.0.1) joined",
		"explain --all -w --since 1h": "1 rebalance in 1 group in the last 1h", "status -w": "1 rebalance in progress",
	} {
		var stdout interrupting
		var stderr bytes.Buffer
		now := func() time.Time { return time.Date(2023, 11, 14, 22, 30, 0, 0, time.UTC) }
		code := run(strings.Fields(c.expand(line+" --server $0")), &display.Output{Out: &stdout, Err: &stderr,
			Format: display.TextFormat, Clock: humanize.Clock{Now: now()}, Now: now})
		require.Equal(t, cli.OK, code, stderr.String())
		require.Contains(t, stdout.String(), want)
		require.Empty(t, stderr.String())
	}
}
