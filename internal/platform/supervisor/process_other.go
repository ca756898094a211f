//go:build !linux

package supervisor

// Become returns nil immediately, so that the caller does the work itself. Sidecar containers run only on Linux.
func Become(Options) error { return nil }

// LimitMemory does nothing.
func LimitMemory() error { return nil }
