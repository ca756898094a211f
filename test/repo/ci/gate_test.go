//go:build unix

package ci

import (
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// essentialTests lists, by file, the slow checks for harm, false statements and wrong pages. The gate runs them without
// sampling, whatever its time budget.
var essentialTests = map[string]string{
	"internal/cli/command/pods_properties_test.go":      "TestPodProperties",
	"internal/diagnose/topic/fortnight_traffic_test.go": "TestTopicFortnight",
	"internal/alerting/alerts/fortnight_test.go":        "TestFortnight",
	"test/live/e2e/admin_access_test.go":                "TestAdminAccess",
	"test/live/e2e/admin_clients_test.go":               "TestAdminClients",
	"test/live/e2e/admin_test.go":                       "TestAdmin",
	"test/live/e2e/printed_test.go":                     "TestPrintedCommands",
	"test/replay/scenarios/client_log_test.go":          "TestClientLogs",
	"test/replay/scenarios/properties_test.go":          "TestProperties",
	"test/replay/scenarios/score_test.go":               "TestScore",
	"test/live/soak/soak_test.go":                       "TestSoak",
}

// command is a shell command, split into words without their quotes.
type command []string

var shellWord = regexp.MustCompile(`'[^']*'|\S+`)

// gateCommands returns the commands that the steps of .ci/run would execute.
func gateCommands(t *testing.T) (commands []command) {
	read(t, "Makefile") // makes it an input of go test's result cache
	dryRun := exec.Command("make", append([]string{"--dry-run"}, strings.Fields(run(t, ".ci/run", "", "--list"))...)...)
	dryRun.Dir = root
	dryRun.Env = append(os.Environ(), "MAKEFLAGS=", "PKG=", "FLAGS=") // ignore the arguments of a make that runs this test
	output, err := dryRun.CombinedOutput()
	require.NoError(t, err, "%s", output)
	for line := range strings.Lines(string(output)) {
		var c command
		for _, word := range shellWord.FindAllString(line, -1) {
			c = append(c, strings.Trim(word, "'"))
		}
		commands = append(commands, c)
	}
	return commands
}

// flag returns the value of a flag, or "".
func (c command) flag(name string) string {
	for i, word := range c {
		if word == name && i+1 < len(c) {
			return c[i+1]
		}
		if value, hasValue := strings.CutPrefix(word, name+"="); hasValue {
			return value
		}
	}
	return ""
}

// runsInFull reports whether c runs a test without sampling it, and without omitting subtests or recordings.
func (c command) runsInFull(pkg, test string, isLive bool) bool {
	selected, skipped := c.flag("-run"), c.flag("-skip")
	isCompiled := slices.Contains(c, "test") && slices.Contains(c, pkg) && (!isLive || strings.Contains(c.flag("-tags"), "e2e"))
	isNarrowed := slices.Contains(c, "-short") || c.flag("-batches") != "" || strings.Contains(selected+skipped, "/")
	if !isCompiled || isNarrowed {
		return false
	}
	isSkipped := skipped != "" && regexp.MustCompile(skipped).MatchString(test)
	return regexp.MustCompile(selected).MatchString(test) && !isSkipped
}

func TestGateRunsEssentialTests(t *testing.T) {
	commands := gateCommands(t)
	for file, test := range essentialTests {
		source, pkg := read(t, file), "./"+path.Dir(file)
		assert.True(t, strings.Contains(source, "\nfunc "+test+"("), "%s is not in %s", test, file)
		isLive := strings.HasPrefix(source, "//go:build e2e")
		isRun := slices.ContainsFunc(commands, func(c command) bool { return c.runsInFull(pkg, test, isLive) })
		assert.True(t, isRun, "no step of .ci/run runs %s in full", test)
	}
}

func TestPropertiesDefaultToEveryRecording(t *testing.T) {
	declaration := regexp.MustCompile(`flag\.String\("batches", "(.*?)"`).FindStringSubmatch(read(t, "test/replay/scenarios/properties_test.go"))
	require.NotNil(t, declaration)
	assert.Equal(t, "*", declaration[1])
}
