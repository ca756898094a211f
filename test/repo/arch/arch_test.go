package arch

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// layer is a set of directories, including their subdirectories, whose packages may import each other and the layers below.
type layer struct {
	name        string
	directories []string
}

// layers lists the layers from the lowest to the highest. ARCHITECTURE.md describes them.
var layers = []layer{
	{"foundation", []string{
		"kafka", "web/api", "charts", "docs",
		"internal/config", "internal/platform", "internal/protocol", "internal/requests", "internal/text",
	}},
	{"replay", []string{"metadatalog", "image", "delta", "groups", "topichash", "internal/replay"}},
	{"facts", []string{"rebalance", "internal/facts", "internal/incident", "internal/logs"}},
	{"writer", []string{"pipeline", "store"}},
	{"collection", []string{"internal/collect", "internal/kafkaclient"}},
	{"diagnosis", []string{"internal/diagnose", "internal/whatif"}},
	{"answers", []string{"internal/answer"}},
	{"delivery", []string{"internal/alerting", "internal/serve", "telemetry"}},
	{"process", []string{"internal/app"}},
	{"command line", []string{"internal/cli", "cmd", "examples", "dist"}},
	{"tests", []string{"test"}},
}

// layerOf returns the position in layers of the package in dir, or -1.
func layerOf(dir string) int {
	return slices.IndexFunc(layers, func(l layer) bool { return isBelowAny(dir, l.directories) })
}

func isBelowAny(dir string, parents []string) bool {
	return slices.ContainsFunc(parents, func(parent string) bool { return strings.HasPrefix(dir+"/", parent+"/") })
}

// testSupport lists the packages outside the test directory that only tests may import.
var testSupport = []string{
	"groups/record/recordtest", "store/storetest", "internal/protocol/logdir/logdirtest", "internal/protocol/recordgen/vectors",
}

// subjects lists the packages with the rules about one type of subject. None may import another, so a rule reaches only the facts about
// its own subject and the shared ones.
var subjects = []string{"internal/diagnose/cluster", "internal/diagnose/group", "internal/diagnose/topic"}

// pure lists the packages without clocks, goroutines, logging or I/O.
var pure = []string{
	"delta", "groups", "groups/assignor", "groups/record", "image", "kafka", "metadatalog/record", "rebalance",
	"rebalance/internal/advice", "rebalance/internal/episode", "rebalance/internal/turnover", "topichash",
	"internal/config/clientprops", "internal/config/grouprules",
	"internal/diagnose", "internal/diagnose/cluster", "internal/diagnose/engine", "internal/diagnose/group",
	"internal/diagnose/infer", "internal/diagnose/rootcause", "internal/diagnose/topic",
	"internal/facts/authority", "internal/facts/clientfacts", "internal/facts/cohort", "internal/facts/connect",
	"internal/facts/departure", "internal/facts/diskforecast", "internal/facts/evidence", "internal/facts/isrshrink",
	"internal/facts/measure", "internal/facts/podfacts",
	"internal/facts/signals", "internal/facts/storm", "internal/facts/subject", "internal/facts/throttle",
	"internal/logs/logdigest", "internal/logs/logentry", "internal/logs/logline",
	"internal/platform/rowvalue", "internal/platform/sorting",
	"internal/protocol/clients", "internal/protocol/consumerprotocol", "internal/protocol/sharerecord",
	"internal/protocol/transactionrecord", "internal/protocol/wire",
	"internal/replay/brokerconfig", "internal/replay/history", "internal/replay/pollreport",
	"internal/requests/refusal",
	"internal/text/humanize", "internal/text/kafkacmd", "internal/text/manualurl", "internal/text/namepattern",
	"internal/text/nearest", "internal/text/secrets", "internal/text/shortanswer", "internal/text/wording",
	"internal/whatif", "internal/whatif/risks", "internal/whatif/safety",
}

// libraries lists third-party modules that are restricted to a few directories. Tests may import any of them.
var libraries = map[string][]string{
	"go.opentelemetry.io/":           {"telemetry", "internal/cli/command"},
	"github.com/cockroachdb/pebble/": {"store", "store/storetest"},
	"github.com/getkin/kin-openapi/": nil, // the binary embeds the generated document
	"github.com/aws/":                {"internal/kafkaclient"},
	"github.com/jcmturner/":          {"internal/kafkaclient"},
	"k8s.io/":                        {"internal/cli/kubernetes", "internal/app/demo/recordedpods"},
	"github.com/spf13/cobra":         {"internal/cli/command"},
	"github.com/spf13/pflag":         {"internal/cli/command", "internal/cli/runner", "cmd/sidecar", "internal/config"},
}

// mutators lists the packages that may derive one image from another. All others may only read images.
var mutators = []string{"delta"}

func TestTree(t *testing.T) {
	sources, err := parseTree(moduleRoot(t))
	require.NoError(t, err)
	require.Greater(t, len(sources), 20, "the sources were not found")
	for _, s := range sources {
		for _, v := range violations(s) {
			t.Error(v)
		}
	}
}

// TestListsNameDirectories keeps a move from silently lifting a restriction.
func TestListsNameDirectories(t *testing.T) {
	named := slices.Concat(testSupport, subjects, pure, mutators)
	for _, l := range layers {
		named = append(named, l.directories...)
	}
	for _, dirs := range libraries {
		named = append(named, dirs...)
	}
	for _, dir := range named {
		require.DirExists(t, filepath.Join(moduleRoot(t), dir))
	}
}

// moduleRoot returns the nearest directory with a go.mod, starting from the working directory.
func moduleRoot(t *testing.T) string {
	dir, err := os.Getwd()
	require.NoError(t, err)
	for {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir
		}
		require.NotEqual(t, filepath.Dir(dir), dir, "no go.mod above the test")
		dir = filepath.Dir(dir)
	}
}
