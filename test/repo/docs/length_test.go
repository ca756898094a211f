package docs

import (
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// maxWords limits all Markdown together, so that moving text out of the manual does not count as shortening it.
const maxWords = 100_000

// TestLength keeps the documentation short. It counts like wc -w, so markup counts too.
func TestLength(t *testing.T) {
	repository, words := os.DirFS("../../.."), 0
	require.NoError(t, fs.WalkDir(repository, ".", func(file string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && file != "." && !holdsDocumentation(entry.Name()):
			return fs.SkipDir
		case !entry.Type().IsRegular() || path.Ext(file) != ".md":
			return nil
		}
		text, err := fs.ReadFile(repository, file)
		words += len(strings.Fields(string(text)))
		return err
	}))
	require.LessOrEqual(t, words, maxWords, "delete repetition, but do not compress sentences")
}

// holdsDocumentation reports false for the directories of test data, dependencies and build output. Of the hidden
// directories, only .github has Markdown that we wrote.
func holdsDocumentation(directory string) bool {
	if strings.HasPrefix(directory, ".") {
		return directory == ".github"
	}
	return !slices.Contains([]string{"testdata", "node_modules", "bin"}, directory)
}
