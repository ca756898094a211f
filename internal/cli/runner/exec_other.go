//go:build !linux

package runner

// Exec does nothing, because kraftside-run is only used on Linux.
func Exec([]string) error { return nil }
