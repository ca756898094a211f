//go:build unix

package launch

import (
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAnUnexpectedExitIsAnError(t *testing.T) {
	require.NoError(t, ForTest(t, exec.Command("sleep", "60")).Kill())

	p := ForTest(t, exec.Command("true"))
	require.NoError(t, p.Wait())
	require.ErrorContains(t, p.Kill(), "exited before it was killed")
	require.Error(t, p.Stop())
}

func TestAddressIsTheLastOneLogged(t *testing.T) {
	p := ForTest(t, exec.Command("printf", `msg=listening address=127.0.0.1:%d\n`, "1", "2"))
	require.NoError(t, p.Wait())
	address, err := p.Address()
	require.NoError(t, err)
	require.Equal(t, "127.0.0.1:2", address)
}
