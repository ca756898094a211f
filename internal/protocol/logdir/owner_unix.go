//go:build unix

package logdir

import (
	"io/fs"
	"syscall"
)

// owner returns the UID of a file's owner, or -1.
func owner(info fs.FileInfo) int {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return int(stat.Uid)
	}
	return -1
}
