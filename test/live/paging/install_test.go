//go:build e2e && linux

package paging

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/jvm"
)

const jmxExporterVersion = "1.0.1"

// installPrometheus returns the path of the server from Debian's package.
func installPrometheus(t *testing.T) string {
	dir, err := jvm.DebianPackages(t.Context(), "promtool", "prometheus")
	require.NoError(t, err)
	return filepath.Join(dir, "usr", "bin", "prometheus")
}

// installJMXExporter returns the path of the Java agent.
func installJMXExporter(t *testing.T) string {
	const artifact = "jmx_prometheus_javaagent"
	name := artifact + "-" + jmxExporterVersion
	dir, err := jvm.Cached(name, func(dir string) error {
		cmd := exec.CommandContext(t.Context(), "mvn", "-q", "-B", "dependency:copy",
			"-Dartifact=io.prometheus.jmx:"+artifact+":"+jmxExporterVersion, "-DoutputDirectory="+dir)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("download the JMX exporter with mvn: %w\n%s", err, out)
		}
		return nil
	})
	require.NoError(t, err)
	return filepath.Join(dir, name+".jar")
}

// findKafkaExporter returns the path of kafka_exporter, which neither Debian nor conda-forge packages.
func findKafkaExporter(t *testing.T) string {
	path, err := exec.LookPath(*kafkaExporter)
	require.NoError(t, err, "put kafka_exporter in PATH, or run make live SUITE=paging EXPORTER=PATH")
	return path
}
