package command

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Every runbook paragraph must start with a new sentence, because a sentence that continues after a code block is
// easily broken by a later edit.
func TestRunbookParagraphs(t *testing.T) {
	files, err := filepath.Glob("../../../docs/runbooks/*.md")
	require.NoError(t, err)
	require.NotEmpty(t, files)
	continuation := regexp.MustCompile(`\n\n[a-z].*`)
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		assert.Empty(t, continuation.FindAllString(string(text), -1), file)
	}
}
