package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/test/harness/recorded"
)

// In the recording, mailer is stalled in topic customers.
func TestEvidence(t *testing.T) {
	server := " --server " + recorded.Serve(t, recorded.SixGroups)
	text := func(args string) string {
		return strings.Join(strings.Fields(runLine("evidence "+args+server).stdout), " ")
	}
	for _, subject := range []string{"", "mailer", "--topic customers"} {
		assert.Regexp(t, `CRITICAL mailer has been stalled .* Scope .* Unseen Application logs`, text(subject), subject)
		assert.NotContains(t, text(subject), "possibly", subject)
	}
	assert.Regexp(t, `CRITICAL mailer .* Scope `, text("mailer --at 1m"), "the incident has kept its rows")
	assert.Contains(t, text("--broker 2"), "broker 2 moved from rack-2 to rack-9")

	empty := filepath.Join(t.TempDir(), "app.log")
	require.NoError(t, os.WriteFile(empty, nil, 0o600))
	assert.Regexp(t, `have no entry in this period.* Unseen Application logs`, text("--client-log "+empty))

	for args, code := range map[string]any{
		"typo": cli.NotFound, "typo --at 1m": cli.NotFound, "--broker 99 --at 1m": cli.NotFound, "--topic typo --until 1m": cli.NotFound,
		"--incident 1": cli.BadUsage, "mailer --incident 1 --at 1m": cli.BadUsage, "mailer archive": cli.BadUsage,
	} {
		assert.Equal(t, code, runLine("evidence "+args+server).code, args)
	}
}
