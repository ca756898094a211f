//go:build e2e

package main

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/test/harness/proxy"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

var (
	programs = flag.String("programs", program, "binaries to compare")
	isSmall  = flag.Bool("small", false, "omit the runs of BenchmarkOneShot with 2 GB of offsets")
	trace    = flag.Bool("trace", false, "print when each request of BenchmarkHosted reaches a broker")
)

// BenchmarkHosted is like BenchmarkOneShot, on a terminal, for three brokers that are 250 ms away. They require TLS and SCRAM, and allow
// only polling. It needs script from util-linux.
func BenchmarkHosted(b *testing.B) {
	cluster := realkafka.Start(b, realkafka.Config{
		Controllers: 1, Brokers: 3, Security: &realkafka.Security{Protocol: "SASL_PLAINTEXT"}, Properties: clusterConfig.Properties,
	})
	_, err := cluster.Admin().AlterUserSCRAMs(b.Context(), nil,
		[]kadm.UpsertSCRAM{{User: "alice", Mechanism: kadm.ScramSha512, Iterations: 4096, Password: "secret"}})
	require.NoError(b, err)
	_, err = cluster.Admin().CreateACLs(b.Context(), kadm.NewACLs().Allow("User:alice").ResourcePatternType(kadm.ACLPatternLiteral).
		Topics("*").Groups("*").Clusters().Operations(kadm.OpDescribe, kadm.OpDescribeConfigs))
	require.NoError(b, err)

	link := proxy.New(b)
	link.Latency = 250 * time.Millisecond
	link.TLS, err = cluster.TLS("broker")
	require.NoError(b, err)
	var bootstrap string
	began := time.Now()
	for n, address := range cluster.SecuredBootstrap() {
		bootstrap = link.Kafka(address, func(r kmsg.Request) {
			if *trace {
				fmt.Printf("%6.2f s  broker %d  %s\n", time.Since(began).Seconds(), n, kmsg.NameForKey(r.Key()))
			}
		})
	}
	dir := b.TempDir()
	authority, properties := filepath.Join(dir, "ca.pem"), filepath.Join(dir, "client.properties")
	require.NoError(b, os.WriteFile(authority, cluster.AuthorityPEM(), 0o600))
	require.NoError(b, os.WriteFile(properties, []byte(`security.protocol=SASL_SSL
sasl.mechanism=SCRAM-SHA-512
sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="alice" password="secret";
ssl.truststore.type=PEM
ssl.truststore.location=`+authority), 0o600))
	startGroups(b, cluster)

	for binary := range strings.SplitSeq(*programs, ",") {
		for _, id := range []string{healthy, poisoned} {
			var first, complete []float64
			var screen terminal
			for range 3 {
				command := exec.CommandContext(b.Context(), "script", "-qec",
					binary+" explain --bootstrap-server "+bootstrap+" --command-config "+properties+" "+id, "/dev/null")
				screen = terminal{began: time.Now()}
				command.Stdout, command.Env = &screen, append(os.Environ(), "TERM=xterm", "NO_COLOR=1")
				require.NoError(b, command.Run(), screen.text.String())
				first, complete = append(first, screen.lagAfter.Seconds()), append(complete, time.Since(screen.began).Seconds())
			}
			slices.Sort(first)
			slices.Sort(complete)
			steps := strings.Split(screen.text.String(), "\r\x1b[K")
			fmt.Printf("%s, %s: the lag after %.2f s, complete after %.2f s\n    %q\n", binary, id, first, complete, slices.Compact(steps))
		}
	}
}

// terminal records when a lag first appears in a command's output.
type terminal struct {
	text     bytes.Buffer
	began    time.Time
	lagAfter time.Duration
}

func (t *terminal) Write(p []byte) (int, error) {
	t.text.Write(p)
	shown := t.text.String()
	if t.lagAfter == 0 && (strings.Contains(shown, "a lag of") || strings.Contains(shown, "More:")) {
		t.lagAfter = time.Since(t.began)
	}
	return len(p), nil
}
