//go:build !linux

package loopback

// checkOwner runs the lsof that ships with macOS. A system without it trusts no local client.
func checkOwner(remote, local string) error { return checkWithLsof("/usr/sbin/lsof", remote, local) }
