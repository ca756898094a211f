//go:build unix

package ci

import (
	"os"
	"os/exec"
	"path"
	"path/filepath"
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
	"internal/facts/diskforecast/fortnight_test.go":     "TestFortnight",
	"test/live/e2e/admin_access_test.go":                "TestAdminAccess",
	"test/live/e2e/admin_clients_test.go":               "TestAdminClients",
	"test/live/e2e/admin_test.go":                       "TestAdmin",
	"test/live/e2e/printed_test.go":                     "TestPrintedCommands",
	"test/replay/scenarios/replay_test.go":              "TestRecordings", // the scoreboard, the properties and the client logs
	"test/live/soak/soak_test.go":                       "TestSoak",
}

// command holds the arguments of a call of the go command.
type command []string

// stubGo prints its arguments, separated by tabs, instead of running them. Only go list ./... is real.
const stubGo = `#!/bin/sh
if [ "$1" = list ]; then exec go "$@"; fi
printf 'go'; printf '\t%s' "$@"; echo
`

// gateCommands returns the go commands of the test suites that .ci/run never skips, with packages as relative paths.
func gateCommands(t *testing.T) (commands []command) {
	readScripts(t)
	stub := filepath.Join(t.TempDir(), "go")
	require.NoError(t, os.WriteFile(stub, []byte(stubGo), 0o755))
	for name, suite := range suites(t) {
		if name == "lint" || !slices.Contains([]string{"gate", "idle"}, suite["level"][0]) {
			continue
		}
		dryRun := exec.Command("make", "live", "SUITE="+name, "GO="+stub, "BASE_GOFLAGS=-buildvcs=false")
		dryRun.Dir = root
		// Ignore the variables of a make that runs this test.
		dryRun.Env = slices.DeleteFunc(os.Environ(), regexp.MustCompile(`^(MAKEFLAGS|PKG|FLAGS|EXCEPT|SAMPLING)=`).MatchString)
		output, err := dryRun.CombinedOutput()
		require.NoError(t, err, "%s", output)
		for line := range strings.Lines(strings.ReplaceAll(string(output), "github.com/kraftside/kraftside/", "./")) {
			if arguments, isGo := strings.CutPrefix(strings.TrimSpace(line), "go\t"); isGo {
				commands = append(commands, strings.Split(arguments, "\t"))
			}
		}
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
	isNarrowed := slices.Contains(c, "-short") || c.flag("-batches")+c.flag("-properties") != "" || strings.Contains(selected+skipped, "/")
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
		assert.True(t, isRun, "no suite of .ci/run always runs %s in full", test)
	}
}

func TestGateRunsEveryPackageOnceWithoutSampling(t *testing.T) {
	list := exec.Command("go", "list", "./...")
	list.Dir = root
	packages, err := list.Output()
	require.NoError(t, err)
	commands := slices.DeleteFunc(gateCommands(t), func(c command) bool { return strings.Contains(c.flag("-tags"), "e2e") })
	var tested []string
	for _, c := range commands {
		assert.False(t, slices.Contains(c, "-short") || c.flag("-run") != "" || c.flag("-skip") != "", "%v", c)
		tested = append(tested, slices.DeleteFunc(c, func(word string) bool { return !strings.HasPrefix(word, "./") })...)
	}
	assert.ElementsMatch(t, strings.Fields(strings.ReplaceAll(string(packages), "github.com/kraftside/kraftside/", "./")), tested)
}
