package command

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/text/display"
)

func TestKafkaHabits(t *testing.T) {
	dir := unpackRecording(t, "trigger-after-the-rebalance")
	files := []string{"--metadata-dir", dir, "--offsets-dir", dir}
	same := func(want, got []string, more ...string) {
		t.Helper()
		expected := runArgs(append(want, more...))
		require.NotEmpty(t, expected.stdout, "%s: %s", want, expected.stderr)
		require.Equal(t, expected, runArgs(append(got, more...)), got)
	}
	for _, command := range []string{"explain", "groups", "advise"} {
		same([]string{command, "mailer"}, []string{command, "--group", "mailer"}, files...)
		require.Equal(t, cli.BadUsage, runArgs([]string{command, "a", "--group", "b"}).code)
	}
	same(
		[]string{"config", "check", "--kafka.bootstrap=a:1", "--metadata.controllers=c:1", "--http.trust-loopback=false",
			"--kafka.tls.enabled=true"},
		[]string{"config", "check", "--bootstrap-server", "SASL_SSL://a:1", "--bootstrap-controller", "c:1",
			"--http.trust-loopback", "false", "--kafka.tls.enabled", "true"})
	require.Contains(t, runArgs(append([]string{"explain", "--utc", "true"}, files...)).stderr, "group true")
	require.Contains(t, runArgs([]string{"whatif", "--reassignment-json-file", "absent.json"}).stderr, "open absent.json")
	require.Contains(t, runArgs([]string{"status", "--bootstrap-controller", "c:1"}).stderr, "to kraftside run")
}

func TestHintsForOtherTools(t *testing.T) {
	for line, want := range map[string]string{
		"lag": "kraftside groups", "describe": "kraftside groups [GROUP]", "nodes": "kraftside brokers", "ls": "kraftside topics",
		"describe topic orders": "topics TOPIC", "get consumer-groups": "explain GROUP", "cluster health": "kraftside status",
		"kafka-consumer-groups.sh --list": "kraftside groups", "kafka-dump-log.sh": "kraftside dump", "topic create x": "never writes",
		"group seek billing": "whatif --reset-offsets", "rollout restart sts/kafka": "--restart-broker", "consume orders": "neither consumes",
		"get events": "kraftside history", "stauts": "did you mean status?", "incident list": "did you mean incidents?",
		"billing": "explain GROUP", "groups describe billing": "groups has no subcommands", "explain broker 2": "explain --broker ID",

		"-b h:1 -L": "begin with a command", "status -b h:1": "use --bootstrap-server", "status --zookeeper z:1": "use --bootstrap-server",
		"groups --bootstrap.servers=h:1": "use --bootstrap-server", "groups -bootstrap-server h:1": "did you mean --bootstrap-server?",
		"status --consumer.config f": "use --command-config", "status -X a=b": "in a file", "status --ssl.truststore.location f": "in a file",
		"run --sasl.mechanism PLAIN": "use --kafka.sasl.mechanism", "groups --describe": "omit it", "groups --reset-offsets": "never writes",
		"topics --topic orders": "as an argument", "status --context prod": "--target NAME", "groups -l a=b": "--label",
		"kafka-log-dirs.sh": "its disks", "api-versions": "kraftside status", "config view": "see kraftside config --help",
		"status brokers": "--broker ID", "status --broker h:1": "--bootstrap-server", "status -n kafka": "target add",
		"history --tail 9": "--since", "groups --no-headers": "-o json",
		"history -w": "--follow", "topics --under-replicated-partitions": "explain --cluster",
	} {
		o := runLine(line)
		assert.Equal(t, cli.BadUsage, o.code, line)
		assert.Contains(t, o.stderr, want, line)
	}
}

// Every command and flag that a hint recommends exists.
func TestHintsAreValid(t *testing.T) {
	var hints []string
	for _, h := range slices.Concat(actionHints, objectHints, verbHints) {
		hints = append(hints, h.hint)
	}
	for _, h := range flagHints {
		hints = append(hints, h.hint)
	}
	root := newRoot(new(display.Output))
	recommended := regexp.MustCompile(`run kraftside ([a-z]+)(?: [A-Z]+)?(?: --([a-z-]+))?`)
	for _, m := range recommended.FindAllStringSubmatch(strings.Join(hints, "\n"), -1) {
		c := subcommand(root, m[1])
		if m[1] != "help" && assert.NotNil(t, c, m[0]) && m[2] != "" {
			assert.NotNil(t, c.Flag(m[2]), m[0])
		}
	}
}

func TestPluralBootstrap(t *testing.T) {
	for _, command := range []string{"status", "whatif --reassignment-json-file f", "target add x", "run"} {
		assert.Zero(t, runLine(command+" --bootstrap-servers h:1 --help").code, command)
	}
}

func TestWordsOfTheOutputAreAccepted(t *testing.T) {
	dir := unpackRecording(t, "trigger-after-the-rebalance")
	files := []string{"--metadata-dir", dir, "--offsets-dir", dir}
	ofKinds := func(kinds string) outcome { return runArgs(append([]string{"groups", "--kind", kinds}, files...)) }
	assert.Equal(t, ofKinds("noConsumers,stuck"), ofKinds("no consumers,stalled"))
	assert.Contains(t, runLine("help losing members").stdout, "crashLoop (finding)")

	o := runArgs(append([]string{"groups", "list"}, files...))
	assert.Equal(t, cli.NotFound, o.code)
	assert.Contains(t, o.stderr, "groups has no subcommands")

	for flag, want := range map[string]string{"--broker": "1\n2\n3\n", "--topic": "orders\n"} {
		assert.Contains(t, runArgs(slices.Concat([]string{"__complete", "explain"}, files, []string{flag, ""})).stdout, want)
	}
	moves := runArgs(slices.Concat([]string{"__complete", "whatif"}, files, []string{"--move-coordinator", "7="}))
	assert.Contains(t, moves.stdout, "7=1\n7=2\n7=3\n")
}

func TestZooKeeperLogDirectory(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "meta.properties"), []byte("version=0\nbroker.id=1\n"), 0o600))
	o := runArgs([]string{"explain", "billing", "--metadata-dir", dir, "--offsets-dir", dir})
	require.Equal(t, cli.NotFound, o.code)
	require.Contains(t, o.stderr, "the broker uses ZooKeeper")
}
