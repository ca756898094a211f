package command

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

// The packages that word advice cannot import the commands that they recommend.
func TestAdviceNamesRealCommands(t *testing.T) {
	help, recommended := runLine("--help").stdout, regexp.MustCompile("(?:Run |`)kraftside ([a-z]+)")
	for _, pattern := range []string{"internal/diagnose/*.go", "internal/text/wording/*.go", "docs/*.md", "docs/runbooks/*.md"} {
		files, err := filepath.Glob("../../../" + pattern)
		require.NoError(t, err)
		require.NotEmpty(t, files, pattern)
		for _, file := range files {
			content, err := os.ReadFile(file)
			require.NoError(t, err)
			for _, match := range recommended.FindAllStringSubmatch(string(content), -1) {
				require.Contains(t, help, "\n  "+match[1]+" ", file)
			}
		}
	}
}
