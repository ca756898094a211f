package volume

import "syscall"

func blockSize(system *syscall.Statfs_t) int64 { return int64(system.Bsize) }

// isReadOnly returns false, because macOS does not distinguish a read-only mount from a read-only file system.
func isReadOnly(*syscall.Statfs_t, uint64) bool { return false }
