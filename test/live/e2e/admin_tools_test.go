//go:build e2e && unix

package e2e

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/jvm"
)

// tool is an invocation of one of Kafka's command-line tools.
type tool struct {
	class string // relative to org.apache.kafka.tools
	args  string
	// refused is the expected error if the sidecar does not serve an API that the tool needs. If it is empty, the
	// output must match the cluster's.
	refused string
	// compared, if not nil, selects the part of each line to compare.
	compared *regexp.Regexp
	// inAnyOrder is set if the order of words in a line is nondeterministic.
	inAnyOrder bool
}

// These are the patterns for tool.compared. The settings pattern strips the synonyms that follow a config, which
// include defaults and static broker configuration.
var (
	settings = regexp.MustCompile(`^(.* sensitive=\w+|[^=]*)`)
	quorum   = regexp.MustCompile(`^(ClusterId|LeaderId|LeaderEpoch):.*`)
	ids      = regexp.MustCompile(`^(ID|\d+)\s.*`)
	nodes    = regexp.MustCompile(`\(id: \d+ .*`)
)

var lagTool = tool{class: "consumer.group.ConsumerGroupCommand", args: "--describe --all-groups"}

func kafkaTools() []tool {
	return []tool{
		{class: "TopicCommand", args: "--list"},
		{class: "TopicCommand", args: "--describe", inAnyOrder: true},
		{class: "TopicCommand", args: "--describe --topics-with-overrides --exclude-internal", inAnyOrder: true},
		{class: "GroupsCommand", args: "--list"},
		{class: "consumer.group.ConsumerGroupCommand", args: "--list --state"},
		{class: "consumer.group.ConsumerGroupCommand", args: "--describe --all-groups --state"},
		{class: "consumer.group.ConsumerGroupCommand", args: "--describe --all-groups --members --verbose"},
		lagTool,
		{class: "GetOffsetShell", args: "--topic orders --time max-timestamp"},
		{class: "consumer.group.ShareGroupCommand", args: "--list --state"},
		{class: "consumer.group.ShareGroupCommand", args: "--describe --group share --state"},
		{class: "consumer.group.ShareGroupCommand", args: "--describe --group share --members"},
		{class: "consumer.group.ShareGroupCommand", args: "--describe --group share --offsets", refused: "The node does not support DESCRIBE_SHARE_GROUP_OFFSETS"},
		{class: "streams.StreamsGroupCommand", args: "--list"},
		{class: "streams.StreamsGroupCommand", args: "--describe --group streams --state"},
		{class: "streams.StreamsGroupCommand", args: "--describe --group streams --members"},
		{class: "ConfigCommand", args: "--describe --entity-type topics", compared: settings},
		{class: "ConfigCommand", args: "--describe --entity-type brokers", compared: settings},
		{class: "ConfigCommand", args: "--describe --entity-type brokers --entity-default", compared: settings},
		{class: "ConfigCommand", args: "--describe --entity-type groups --entity-name consumer", compared: settings},
		{class: "ConfigCommand", args: "--describe --entity-type client-metrics", compared: settings},
		{class: "ConfigCommand", args: "--describe --entity-type users", inAnyOrder: true},
		{class: "AclCommand", args: "--list"},
		{class: "MetadataQuorumCommand", args: "describe --status", compared: quorum},
		{class: "ClusterTool", args: "cluster-id"},
		{class: "ClusterTool", args: "list-endpoints", compared: ids},
		{class: "BrokerApiVersionsCommand", compared: nodes},
	}
}

// startTools starts one JVM that runs all of Kafka's command line tools, because each JVM start costs 2 s of CPU time.
func (w *world) startTools(t *testing.T) *jvm.Process {
	log := filepath.Join(t.TempDir(), "tools.log")
	tools, err := jvm.StartProcess(t.Context(), w.Version(), "Tools", log, []string{"-XX:TieredStopAtLevel=1", "-Xmx128m"})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, tools.Kill()) })
	return tools
}

// compareTools runs Kafka's own tools against the real cluster and against the endpoint at address, and compares their
// output.
func (s *adminStage) compareTools(t *testing.T, address string, tools ...tool) {
	for _, one := range tools {
		got := one.run(t, s.tools, address)
		if one.refused != "" {
			assert.Contains(t, got, one.refused, "%s %s", one.class, one.args)
			continue
		}
		want := one.run(t, s.tools, strings.Join(s.Bootstrap(), ","))
		assert.NotEmpty(t, want, "%s %s: the cluster's output", one.class, one.args)
		assert.Equal(t, want, got, "%s %s", one.class, one.args)
	}
}

// run returns the lines that a tool prints, sorted, without addresses.
func (c tool) run(t *testing.T, tools *jvm.Process, address string) string {
	args := append([]string{"--bootstrap-server", address}, strings.Fields(c.args)...)
	if c.class == "ClusterTool" { // its options come after the subcommand
		args = append(strings.Fields(c.args), "--bootstrap-server", address)
	}
	text, err := tools.Ask(append([]string{c.class}, args...)...)
	if c.refused == "" {
		assert.NoError(t, err)
	} else if err != nil {
		text = err.Error()
	}
	text = strings.NewReplacer(`\n`, "\n", `\\`, `\`).Replace(text)
	var lines []string
	for line := range strings.Lines(text) {
		line = hostPort.ReplaceAllString(line, "HOST")
		if c.compared != nil {
			line = c.compared.FindString(line)
		}
		words := strings.FieldsFunc(line, func(r rune) bool { return unicode.IsSpace(r) || c.inAnyOrder && r == ',' })
		if c.inAnyOrder {
			slices.Sort(words)
		}
		line = strings.Join(words, " ")
		if line != "" {
			lines = append(lines, line)
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// hostPort matches an address, even if the host and port are in separate columns.
var hostPort = regexp.MustCompile(`127\.0\.0\.\d+[: ]+\d+|127\.0\.0\.\d+`)
