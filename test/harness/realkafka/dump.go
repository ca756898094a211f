//go:build unix

package realkafka

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/test/harness/jvm"
)

// Dump runs Kafka's DumpLogSegments on metadata log or __consumer_offsets files and returns its output lines. The name
// of the parent directory selects the decoder, so all files must be of the same kind.
func Dump(ctx context.Context, version string, files ...string) ([]string, error) {
	j, err := newJava(ctx, version)
	if err != nil {
		return nil, err
	}
	return j.dump(ctx, version, files)
}

// Dump calls the package-level Dump with the cluster's Kafka version.
func (c *Cluster) Dump(ctx context.Context, files ...string) ([]string, error) {
	return c.java.dump(ctx, c.config.Version, files)
}

func (j java) dump(ctx context.Context, version string, files []string) ([]string, error) {
	if len(files) == 0 {
		return nil, errors.New("dump: no files")
	}
	decoder := "--cluster-metadata-decoder"
	if strings.HasPrefix(filepath.Base(filepath.Dir(files[0])), "__consumer_offsets-") {
		decoder = "--offsets-decoder"
	}
	line := slices.Concat(j.options, []string{"-cp", j.classPath, dumpTool(version), decoder, "--files", strings.Join(files, ",")})
	cmd := exec.CommandContext(ctx, "java", line...)
	jvm.DieWithParent(cmd)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("dump %s: %w\n%s", strings.Join(files, ","), err, stderr.String())
	}
	return strings.Split(strings.TrimRight(string(out), "\n"), "\n"), nil
}

// dumpTool returns the class name of DumpLogSegments, which moved when the tool was rewritten in Java.
func dumpTool(version string) string {
	if before(version, "4.3") {
		return "kafka.tools.DumpLogSegments"
	}
	return "org.apache.kafka.tools.DumpLogSegments"
}
