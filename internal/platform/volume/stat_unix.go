//go:build linux || darwin

package volume

import (
	"io/fs"
	"syscall"
)

// statBlock is the unit of st_blocks, in bytes.
const statBlock = 512

// statSpace returns the sizes of a directory's file system, and whether it is read-only.
func statSpace(dir string) (Space, error) {
	var system syscall.Statfs_t
	if err := syscall.Statfs(dir, &system); err != nil {
		return Space{}, err
	}
	block := blockSize(&system)
	space := Space{
		Total:      int64(system.Blocks) * block,
		Available:  int64(system.Bavail) * block,
		Reserved:   max(int64(system.Bfree)-int64(system.Bavail), 0) * block,
		Inodes:     max(int64(system.Files), 0),
		FreeInodes: max(int64(system.Ffree), 0),
	}
	var file syscall.Stat_t
	if err := syscall.Stat(dir, &file); err != nil {
		return space, err
	}
	space.Device = uint64(file.Dev) //nolint:unconvert // its type depends on the platform
	if isReadOnly(&system, space.Device) {
		space.Fault = ReadOnly
	}
	return space, nil
}

func allocated(info fs.FileInfo) int64 {
	if file, ok := info.Sys().(*syscall.Stat_t); ok {
		return file.Blocks * statBlock
	}
	return info.Size()
}
