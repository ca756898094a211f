package command

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/text/display"
)

// TestDocumentedNames checks that the names in the last release's manual still exist. Settings, metrics, findings and routes are
// looked up in the generated references, which their own tests check against the code.
func TestDocumentedNames(t *testing.T) {
	const repository = "../../../"
	read := func(path string) string {
		content, err := os.ReadFile(path)
		require.NoError(t, err)
		return string(content)
	}
	references := map[string]struct{ text, entry string }{
		"setting": {read(repository + "docs/configuration.md"), "\n| `%s` |"},
		"metric":  {read(repository + "docs/metrics.md"), "\n| `%s` |"},
		"finding": {read(repository + "docs/findings.md"), "\n### %s\n"},
		"route":   {read(repository + "internal/serve/web/openapi.json"), "\t%q: {"},
	}
	for line := range strings.Lines(read("testdata/documented_names.txt")) {
		words := strings.Fields(line)
		switch category, names := words[0], words[1:]; category {
		case "#":
		case "command":
			checkCommandExists(t, names)
		case "package":
			for _, name := range names {
				sources, _ := filepath.Glob(repository + name + "/*.go") // the pattern is valid
				assert.NotEmpty(t, sources, "the package %s is gone", name)
			}
		default:
			require.Contains(t, references, category)
			r := references[category]
			for _, name := range names {
				assert.True(t, strings.Contains(r.text, fmt.Sprintf(r.entry, name)), "the %s %s is gone", category, name)
			}
		}
	}
}

// checkCommandExists checks a command's words, which are followed by flags.
func checkCommandExists(t *testing.T, words []string) {
	path := slices.DeleteFunc(slices.Clone(words), func(word string) bool { return strings.HasPrefix(word, "--") })
	root := newRoot(new(display.Output))
	root.InitDefaultHelpCmd()
	c, rest, err := root.Find(path)
	require.NoError(t, err, path)
	require.Empty(t, rest, "the command %s is gone", path)
	for _, flag := range words[len(path):] {
		assert.NotNil(t, c.Flag(strings.TrimPrefix(flag, "--")), "the flag %s of %s is gone", flag, path)
	}
}
