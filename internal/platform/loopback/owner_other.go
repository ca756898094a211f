//go:build !linux

package loopback

// checkOwner accepts every local user, because the system does not report the owner of a TCP socket.
func checkOwner(_, _ string) error { return nil }
