//go:build !beside

package command

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/app/demo"
	"github.com/kraftside/kraftside/internal/app/demo/recording"
	"github.com/kraftside/kraftside/internal/cli"
)

// At the end of the demo, the consumers of billing are down, and 255 messages are waiting in invoices.
func TestDeletingTheTopicOfAStoppedGroup(t *testing.T) {
	r, err := demo.Open()
	require.NoError(t, err)
	p, err := demo.New(r, demo.Options{})
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, p.Close()) })
	snapshots := recording.Of(p).Snapshots()
	server := serveShop(t, p, &snapshots[len(snapshots)-1]).server

	got := runLine("whatif --delete-topic invoices " + server)
	assert.Equal(t, cli.Found, got.code)
	assert.Regexp(t, `^UNSAFE Deleting topic invoices destroys 255 unconsumed messages of group billing\.`, unwrapped(got.stdout))
	assert.NotContains(t, got.stdout, "no outage")
	assert.Regexp(t, `groups +with offsets only: billing\n`, runLine("topics invoices "+server).stdout)
	assert.Regexp(t, `\ninvoices .* billing\n`, runLine("topics "+server).stdout)

	result := startMCP(t, "mcp "+server)("whatif", `{"deleteTopics":["invoices"]}`)
	assert.Contains(t, string(result.StructuredContent), `{"group":"billing","messages":255,"subscribes":false}`)
	assert.Contains(t, string(result.StructuredContent), `"verdict":"unsafe"`)
}
