//go:build !unix

package logdir

import "io/fs"

// owner returns -1, because files have no UID on this platform.
func owner(fs.FileInfo) int { return -1 }
