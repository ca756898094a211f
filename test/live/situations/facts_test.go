//go:build e2e && unix

package situations

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/web/api"
)

// facts is the cluster state that both Kafka's tools and kraftside report.
type facts struct {
	leaderless, underReplicated, underMinISR int
	down                                     string // IDs of the fenced brokers
	leader                                   string // quorum leader
	version                                  string // the finalized metadata.version
}

func (f facts) String() string {
	return fmt.Sprintf("%d without a leader, %d under-replicated, %d under min.insync.replicas; brokers down: %s; leader %s; metadata.version %s",
		f.leaderless, f.underReplicated, f.underMinISR, f.down, f.leader, f.version)
}

// factsOf extracts facts from the JSON output of kraftside status.
func factsOf(text string) (facts, error) {
	var s api.Status
	if err := json.Unmarshal([]byte(text), &s); err != nil {
		return facts{}, err
	}
	if s.Health == nil || s.Health.MetadataVersion.Finalized == nil {
		return facts{}, errors.New("the sidecar has no metadata image yet")
	}
	h, down := s.Health, []string{}
	for _, b := range h.BrokersDown {
		down = append(down, fmt.Sprint(b.Broker))
	}
	f := facts{
		leaderless: h.Leaderless.Count, underReplicated: h.UnderReplicated.Count, underMinISR: h.UnderMinISR.Count,
		down: strings.Join(down, " "), version: *h.MetadataVersion.Finalized,
	}
	if s.Metadata.Leader != nil {
		f.leader = fmt.Sprint(*s.Metadata.Leader)
	}
	return f, nil
}

// tools runs Kafka's command-line tools in one JVM.
type tools struct {
	mu      sync.Mutex // the process handles one request at a time
	process *jvm.Process
	// queryConfig is a client configuration file with short timeouts, because queries are retried and also run against
	// a cluster that has lost its quorum. changeConfig keeps Kafka's defaults, because a change cannot be retried safely.
	queryConfig, changeConfig string
}

func newTools(t *testing.T, version string) *tools {
	dir := t.TempDir()
	k := &tools{queryConfig: filepath.Join(dir, "query.properties"), changeConfig: filepath.Join(dir, "change.properties")}
	require.NoError(t, os.WriteFile(k.changeConfig, nil, 0o600))
	require.NoError(t, os.WriteFile(k.queryConfig, []byte("default.api.timeout.ms=6000\nrequest.timeout.ms=5000\n"), 0o600))
	var err error
	k.process, err = jvm.StartProcess(t.Context(), version, "Tools", filepath.Join(dir, "log"), []string{"-XX:TieredStopAtLevel=1", "-Xmx128m"})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, k.process.Kill()) })
	return k
}

// ask runs a tool against bootstrap with a client configuration file, and returns its output.
func (k *tools) ask(config, tool, bootstrap, args string) (string, error) {
	words := append([]string{tool, "--bootstrap-server", bootstrap, "--command-config", config}, strings.Fields(args)...)
	if tool == "ClusterTool" { // its options come after the subcommand
		words = append([]string{tool}, append(strings.Fields(args), "--bootstrap-server", bootstrap, "--command-config", config)...)
	}
	return k.raw(words...)
}

// raw runs a tool without adding any arguments.
func (k *tools) raw(words ...string) (string, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	text, err := k.process.Ask(words...)
	return strings.NewReplacer(`\\`, `\`, `\n`, "\n").Replace(text), err
}

var (
	partitionLine = regexp.MustCompile(`(?m)^\tTopic: `)
	fencedLine    = regexp.MustCompile(`(?m)^(\d+)\s.*\sfenced\s`)
	leaderLine    = regexp.MustCompile(`(?m)^LeaderId:\s+(\S+)`)
	versionLine   = regexp.MustCompile(`(?m)^Feature: metadata.version\s.*FinalizedVersionLevel: (\S+)`)
)

// facts collects the cluster state by querying the brokers, or a sidecar's Admin API endpoint, at bootstrap.
func (k *tools) facts(bootstrap string) (f facts, err error) {
	count := func(which string) int {
		text, failed := k.ask(k.queryConfig, "TopicCommand", bootstrap, "--describe --"+which)
		err = errors.Join(err, failed)
		return len(partitionLine.FindAllString(text, -1))
	}
	find := func(line *regexp.Regexp, tool, args string) string {
		text, failed := k.ask(k.queryConfig, tool, bootstrap, args)
		err = errors.Join(err, failed)
		var found []string
		for _, match := range line.FindAllStringSubmatch(text, -1) {
			found = append(found, match[1])
		}
		slices.Sort(found)
		return strings.Join(found, " ")
	}
	f.leader = find(leaderLine, "MetadataQuorumCommand", "describe --status")
	if err != nil {
		return f, err // the other tools would time out too
	}
	f.leaderless, f.underReplicated, f.underMinISR = count("unavailable-partitions"), count("under-replicated-partitions"), count("under-min-isr-partitions")
	f.down = find(fencedLine, "ClusterTool", "list-endpoints --include-fenced-brokers")
	f.version = find(versionLine, "FeatureCommand", "describe")
	return f, err
}
