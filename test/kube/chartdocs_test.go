package kube

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The chart's README matches the output of `make chart-docs`, and describes every value.
func TestReadme(t *testing.T) {
	var said bytes.Buffer
	// Under make test-all, MAKEFLAGS enables the directory messages despite -s.
	cmd := exec.Command("make", "-s", "--no-print-directory", "-C", "../..", "chart-docs", "HELM_DOCS_FLAGS=--dry-run")
	cmd.Stderr = &said
	made, err := cmd.Output()
	require.NoError(t, err, "%s", said.String())
	readme, err := os.ReadFile(filepath.Join(chartDir, "README.md"))
	require.NoError(t, err)
	require.Equal(t, strings.TrimSpace(string(made)), strings.TrimSpace(string(readme)), "run make chart-docs")
	for line := range strings.Lines(string(readme)) {
		require.False(t, strings.HasSuffix(line, "|  |\n"), "value has no description: %s", line)
	}
}
