//go:build e2e && linux

package paging

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/launch"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// expectToSurvive fails the test if a process exits before the end, because its side would then look quieter than it is.
func expectToSurvive(t *testing.T, p *launch.Process) {
	t.Cleanup(func() { assert.NoError(t, p.Kill()) })
}

func freePort(t *testing.T) int {
	ports, err := realkafka.FreePorts(1)
	require.NoError(t, err)
	return ports[0]
}

func freeAddress(t *testing.T) string { return fmt.Sprintf("127.0.0.1:%d", freePort(t)) }
