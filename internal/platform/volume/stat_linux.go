package volume

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"strings"
	"syscall"
)

// maxMountInfo limits how many bytes of the mount table are read.
const maxMountInfo = 1 << 20

// blockSize returns the unit of the block counts. f_bsize is only the preferred size of a write.
func blockSize(system *syscall.Statfs_t) int64 { return int64(system.Frsize) } //nolint:unconvert // its type depends on the platform

// isReadOnly reports whether the file system itself is read-only. The flag of statfs is also set for a read-only mount of a writable
// file system, which is what a sidecar normally has.
func isReadOnly(system *syscall.Statfs_t, device uint64) bool {
	if system.Flags&syscall.MS_RDONLY == 0 {
		return false
	}
	mounts, err := os.Open("/proc/self/mountinfo")
	if err != nil {
		return false
	}
	defer mounts.Close()
	return hasReadOnlySuperblock(io.LimitReader(mounts, maxMountInfo), device)
}

// hasReadOnlySuperblock finds a device in a mount table. A line has MAJOR:MINOR as its third field, and ends with the superblock's
// options, of which ro or rw is the first (proc_pid_mountinfo(5)).
func hasReadOnlySuperblock(mountInfo io.Reader, device uint64) bool {
	major := device>>8&0xfff | device>>32&0xfffff000
	minor := device&0xff | device>>12&0xffffff00
	wanted := fmt.Sprintf("%d:%d", major, minor)
	for lines := bufio.NewScanner(mountInfo); lines.Scan(); {
		fields := strings.Fields(lines.Text())
		if len(fields) > 2 && fields[2] == wanted {
			mode, _, _ := strings.Cut(fields[len(fields)-1], ",")
			return mode == "ro"
		}
	}
	return false
}
