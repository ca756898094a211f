package main

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/recorded"
)

// The manual shows the example's output for the demo.
func TestManualShowsRealOutput(t *testing.T) {
	archive, err := os.ReadFile("../../internal/app/demo/recording.zip")
	require.NoError(t, err)
	var out strings.Builder
	require.NoError(t, run(&out, recorded.ServeAdmin(t, archive)))
	page, err := os.ReadFile("../../docs/admin.md")
	require.NoError(t, err)
	require.Contains(t, string(page), "$ go run ./examples/kadm\n"+out.String()+"```")
}
