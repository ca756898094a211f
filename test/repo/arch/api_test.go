package arch

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestAPIIsPlainTypes checks that a program that only decodes responses compiles no third-party module.
func TestAPIIsPlainTypes(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f", "{{if not .Standard}}{{.ImportPath}}{{end}}", module+"web/api").Output()
	require.NoError(t, err)
	assert.Equal(t, []string{module + "kafka", module + "web/api"}, strings.Fields(string(out)))
}
