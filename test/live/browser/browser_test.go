//go:build e2e && unix

package browser

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/bench/process"
	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/kraftsidebin"
	"github.com/kraftside/kraftside/test/harness/playwright"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/harness/recorded"
)

var play = playwright.Play

var pageURL = regexp.MustCompile(`http://127[0-9.:]+/`)

// tokenURL matches the URL that kraftside ui prints.
var tokenURL = regexp.MustCompile(`http://\S+token=\w+`)

// serving runs a command until the test ends, and returns the web UI URL that it prints.
func serving(t testing.TB, program string, args ...string) string {
	return servingAt(t, pageURL, program, args...)
}

func servingAt(t testing.TB, pattern *regexp.Regexp, program string, args ...string) (url string) {
	cmd := exec.Command(program, args...)
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	cmd.Stderr = cmd.Stdout
	jvm.DieWithParent(cmd)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() {
		require.NoError(t, cmd.Process.Signal(syscall.SIGINT))
		rest, _ := io.ReadAll(out) // only for the failure message
		require.NoError(t, cmd.Wait(), "%s", rest)
	})
	said := ""
	for lines := bufio.NewScanner(out); url == "" && lines.Scan(); url = pattern.FindString(said) {
		said = lines.Text()
	}
	require.NotEmpty(t, url, said)
	return url
}

func sixGroups(t testing.TB) string { return recorded.Serve(t, recorded.SixGroups) + "/" }

func TestSixGroups(t *testing.T) { play(t, "demo", sixGroups(t), nil) }

// TestApplication runs kraftside ui for the demo's crash loop.
func TestApplication(t *testing.T) {
	program := kraftsidebin.Path(t)
	recording := serving(t, program, "demo", "--http.listen", "127.0.0.1:0", "--admin.listen=")
	withToken := servingAt(t, tokenURL, program, "ui", "--server", recording, "--port", "0", "--no-browser")
	t.Setenv("TOKEN_URL", withToken)
	t.Setenv("DEMO_URL", recording)
	faults, err := os.ReadFile("../../../internal/cli/command/testdata/pods.zip") // its consumers join before they crash
	require.NoError(t, err)
	t.Setenv("FAULTS_URL", recorded.Serve(t, faults))
	play(t, "application", pageURL.FindString(withToken), nil)
}

func TestRecording(t *testing.T) { playRecording(t) }

func playRecording(t testing.TB) {
	demo := func(flags ...string) string {
		return serving(t, kraftsidebin.Path(t), append([]string{"demo", "--http.listen", "127.0.0.1:0", "--admin.listen="}, flags...)...)
	}
	t.Setenv("EARLY_URL", demo("--until", "7m"))
	play(t, "recording", demo(), nil)
}

// BenchmarkPage takes the screenshots for docs/ui.md, and prints the measurements quoted in that document.
func BenchmarkPage(b *testing.B) {
	play(b, "pictures", sixGroups(b), nil)
	play(b, "answer-picture", serving(b, kraftsidebin.SidecarPath(b), "demo", "--http.listen", "127.0.0.1:0", "--admin.listen="), nil)
	b.Setenv("SCREENSHOT", "1")
	playCluster(b, "cluster")
	playSubjects(b)
	playRecording(b)
	play(b, "frames", large.serve(b), nil)
}

// TestKafka inspects a real Kafka cluster as a user would, by running `kraftside ui` with a saved target.
func TestKafka(t *testing.T) {
	ctx, program := await.Context(t), kraftsidebin.SidecarPath(t)
	cluster := realkafka.Start(t, realkafka.Config{Controllers: 1, Brokers: 1})
	readBehind(t, cluster)
	sidecar, err := process.Start(ctx, program, append(process.Kafka(cluster.Bootstrap(), cluster.ControllerBootstrap()), "--groups.scope", "all", "--store.dir", t.TempDir())...)
	require.NoError(t, err)
	defer func() { require.NoError(t, sidecar.Stop()) }()
	require.NoError(t, sidecar.Await(ctx, time.Hour, time.Second, "/readyz", "/v1/groups/payments"))
	config := "XDG_CONFIG_HOME=" + t.TempDir()
	out, err := exec.Command("env", config, program, "target", "add", "prod", "--server", sidecar.HTTP).CombinedOutput()
	require.NoError(t, err, "%s", out)
	withToken := servingAt(t, tokenURL, "env", config, program, "ui", "--target", "prod", "--port", "0", "--no-browser")
	t.Setenv("TOKEN_URL", withToken)
	play(t, "kafka", pageURL.FindString(withToken), func() {
		grown, err := cluster.Admin().UpdatePartitions(ctx, 2, "orders")
		require.NoError(t, err)
		require.NoError(t, grown.Error())
	})
}

// readBehind creates a lagging group with one member, which has committed 2 of 7 messages.
func readBehind(t *testing.T, cluster *realkafka.Cluster) {
	ctx, admin := await.Context(t), cluster.Admin()
	_, err := admin.CreateTopic(ctx, 1, 1, nil, "orders")
	require.NoError(t, err)
	await.Until(t, "an offset is committed", func() error {
		return admin.CommitAllOffsets(ctx, "payments", kadm.OffsetsList{{Topic: "orders", At: 2, LeaderEpoch: -1}}.Offsets())
	})
	producer, err := kgo.NewClient(kgo.SeedBrokers(cluster.Bootstrap()...), kgo.DefaultProduceTopic("orders"))
	require.NoError(t, err)
	defer producer.Close()
	for i := range 7 {
		require.NoError(t, producer.ProduceSync(ctx, kgo.StringRecord(fmt.Sprint(i))).FirstErr())
	}
	member, err := kgo.NewClient(kgo.SeedBrokers(cluster.Bootstrap()...), kgo.ClientID("payments-1"), kgo.ConsumerGroup("payments"), kgo.ConsumeTopics("orders"),
		kgo.DisableAutoCommit(), kgo.MetadataMinAge(time.Second), kgo.MetadataMaxAge(time.Second))
	require.NoError(t, err)
	t.Cleanup(member.Close)
	require.NoError(t, member.PollFetches(ctx).Err())
}
