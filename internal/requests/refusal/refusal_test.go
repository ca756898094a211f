package refusal

import (
	"errors"
	"fmt"
	"io"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
)

func TestForCode(t *testing.T) {
	require.NoError(t, ForCode(0))
	err := ForCode(kerr.NotController.Code)
	require.EqualError(t, err, "NOT_CONTROLLER")
	require.ErrorIs(t, err, kerr.NotController)
}

func TestShort(t *testing.T) {
	require.NoError(t, Short(nil))
	require.Equal(t, io.EOF, Short(io.EOF))
	wrapped := fmt.Errorf("ask broker 1: %w", kerr.NotController)
	require.Equal(t, wrapped, Short(wrapped), "context added to an error code is preserved")
}

func TestIsLogin(t *testing.T) {
	require.True(t, IsLogin(fmt.Errorf("connect: %w", kerr.SaslAuthenticationFailed)))
	require.False(t, IsLogin(kerr.ClusterAuthorizationFailed))
	require.False(t, IsLogin(io.EOF))
}

func TestAlso(t *testing.T) {
	a, b := errors.New("a"), errors.New("b")
	require.Equal(t, a, Also(nil, a))
	both := Also(a, b)
	require.EqualError(t, both, "a; b")
	require.ErrorIs(t, both, a)
	require.ErrorIs(t, both, b)
}
