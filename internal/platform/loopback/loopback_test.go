package loopback

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestIsLocalClient(t *testing.T) {
	for _, remote := range []string{"127.0.0.1:1", "[::1]:1", "[::ffff:127.0.0.1]:1", "[::ffff:7f00:1]:1"} {
		assert.True(t, IsLocalClient(remote), remote)
	}
	for _, remote := range []string{"127.0.0.6:1", "[::ffff:127.0.0.6]:1", "[::6]:1", "[::127.0.0.1]:1", "10.0.0.1:1", "localhost:1", "@", ""} {
		assert.False(t, IsLocalClient(remote), remote)
	}
}
