//go:build e2e || kube

package kube

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/kraftside/kraftside/test/harness/jvm"
)

// promtool returns the path of promtool. If promtool is not installed, it is extracted from Debian's Prometheus
// package.
func promtool(t *testing.T) string {
	t.Helper()
	if program, err := exec.LookPath("promtool"); err == nil {
		return program
	}
	dir, err := jvm.DebianPackages(t.Context(), "promtool", "prometheus")
	require.NoError(t, err, "promtool is not installed")
	return filepath.Join(dir, "usr", "bin", "promtool")
}

func run(dir, command string, args ...string) error {
	cmd := exec.Command(command, args...)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s %s: %w\n%s", command, strings.Join(args, " "), err, out)
	}
	return nil
}

// TestAlerts runs promtool's rule unit tests, which check that each alert fires when it should, but not earlier and not
// for unrelated series.
func TestAlerts(t *testing.T) {
	program := promtool(t)
	alerts, file := installedRules(t)
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "rules.yaml"), file, 0o600))
	require.NoError(t, run(dir, program, "check", "rules", "rules.yaml"))
	var names []string
	for _, a := range alerts {
		names = append(names, a.Alert+".yaml")
		t.Run(a.Alert, func(t *testing.T) {
			test := read(t, "alerts", a.Alert+".yaml")
			firesOrNot(t, a.Alert, test)
			require.NoError(t, os.WriteFile(filepath.Join(dir, a.Alert+".yaml"), []byte(test), 0o600))
			require.NoError(t, run(dir, program, "test", "rules", a.Alert+".yaml"))
		})
	}
	var tests []string
	entries, err := os.ReadDir(filepath.Join("testdata", "alerts"))
	require.NoError(t, err)
	for _, e := range entries {
		tests = append(tests, e.Name())
	}
	require.ElementsMatch(t, names, tests)
}

// firesOrNot checks that a promtool test file expects the named alert to fire at least once, and not to fire at least
// once.
func firesOrNot(t *testing.T, name, test string) {
	var file struct {
		Tests []struct {
			Checks []struct {
				Alertname string `json:"alertname"`
				Expected  []any  `json:"exp_alerts"`
			} `json:"alert_rule_test"`
		} `json:"tests"`
	}
	require.NoError(t, yaml.Unmarshal([]byte(test), &file))
	fires, doesNot := false, false
	for _, one := range file.Tests {
		for _, check := range one.Checks {
			require.Equal(t, name, check.Alertname)
			fires = fires || len(check.Expected) > 0
			doesNot = doesNot || len(check.Expected) == 0
		}
	}
	require.True(t, fires && doesNot)
}
