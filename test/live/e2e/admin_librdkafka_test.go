//go:build e2e && unix

package e2e

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// compareLibrdkafka uses librdkafka, through both its Python binding and kcat, to compare the real cluster with the
// endpoint at address.
func (s *adminStage) compareLibrdkafka(t *testing.T, address string) {
	cluster := strings.Join(s.Bootstrap(), ",")
	python := func(at string) string {
		return run(t, []string{"PYTHONPATH=" + confluentKafka(t)}, "python3", append([]string{filepath.Join("testdata", "librdkafka.py"), at}, s.groupIDs()...)...)
	}
	assert.Equal(t, python(cluster), python(address), "confluent-kafka")
	program, libraries := kcat(t)
	list := func(at string) string {
		return plainKcat(t, run(t, []string{"LD_LIBRARY_PATH=" + libraries}, program, "-b", at, "-L", "-J"))
	}
	assert.Equal(t, list(cluster), list(address), "kcat -L")
}

// plainKcat normalizes kcat's metadata listing. It sorts the topics and removes addresses, the controller ID and the
// originating broker.
func plainKcat(t *testing.T, said string) string {
	var all map[string]any
	require.NoError(t, json.Unmarshal([]byte(said), &all), said)
	delete(all, "controllerid")
	delete(all, "originating_broker")
	for _, b := range all["brokers"].([]any) {
		delete(b.(map[string]any), "name")
	}
	slices.SortFunc(all["topics"].([]any), func(a, b any) int {
		return strings.Compare(a.(map[string]any)["topic"].(string), b.(map[string]any)["topic"].(string))
	})
	text, err := json.MarshalIndent(all, "", " ")
	require.NoError(t, err)
	return string(text)
}

// confluentKafka returns the directory that holds librdkafka's Python binding.
func confluentKafka(t *testing.T) string {
	dir, err := realkafka.Librdkafka(t.Context())
	require.NoError(t, err)
	return dir
}

// kcat returns the path of the installed kcat. If kcat is not installed, it returns a copy extracted from Debian's
// packages, along with its library directory.
func kcat(t *testing.T) (program, libraries string) {
	if program, err := exec.LookPath("kcat"); err == nil {
		return program, ""
	}
	dir, err := jvm.DebianPackages(t.Context(), "kcat", "kcat", "librdkafka1", "libyajl2")
	require.NoError(t, err, "kcat is not installed")
	found, err := filepath.Glob(filepath.Join(dir, "usr", "lib", "*-linux-gnu"))
	require.NoError(t, err)
	require.Len(t, found, 1)
	return filepath.Join(dir, "usr", "bin", "kcat"), found[0]
}

// run returns a command's output, with loopback addresses replaced by HOST.
func run(t *testing.T, environment []string, command string, args ...string) string {
	cmd := exec.CommandContext(within(t), command, args...)
	cmd.Env = append(os.Environ(), environment...)
	jvm.DieWithParent(cmd)
	out, err := cmd.Output()
	var failed *exec.ExitError
	if err != nil {
		require.ErrorAs(t, err, &failed)
		require.NoError(t, err, "%s %v: %s", command, args, failed.Stderr)
	}
	return loopback.ReplaceAllString(string(out), "HOST")
}

var loopback = regexp.MustCompile(`127\.0\.0\.\d+:\d+`)
