//go:build unix

package testbed

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// FreePort returns an unused loopback port, which stays reserved until the test binary exits.
func FreePort(t *testing.T) int {
	ports, err := realkafka.FreePorts(1)
	require.NoError(t, err)
	return ports[0]
}

// FreeAddress returns 127.0.0.1 with a FreePort.
func FreeAddress(t *testing.T) string { return fmt.Sprintf("127.0.0.1:%d", FreePort(t)) }
