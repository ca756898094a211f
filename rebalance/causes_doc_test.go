package rebalance

import (
	"os"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestCausesPage checks that the tables in docs/causes.md have exactly one row for each Kind and each TriggerKind.
func TestCausesPage(t *testing.T) {
	find := func(path, pattern string) (all []string) {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		for _, match := range regexp.MustCompile(pattern).FindAllSubmatch(text, -1) {
			all = append(all, string(match[1]))
		}
		return all
	}
	declared := find("rebalance.go", `\b(?:Trigger)?Kind += "(\w+)"`)
	require.Subset(t, declared, []string{string(Metadata), string(Unknown), string(TopicTouched)})
	require.ElementsMatch(t, declared, find("../docs/causes.md", "(?m)^\\| `(\\w+)`"))
}
