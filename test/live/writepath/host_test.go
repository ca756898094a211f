//go:build e2e && linux

package writepath

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func command(t *testing.T, name string, args ...string) string {
	out, err := exec.Command(name, args...).CombinedOutput()
	require.NoError(t, err, "%s", out)
	return strings.TrimSpace(string(out))
}

func write(t *testing.T, path string, value any) {
	assert.NoError(t, os.WriteFile(path, fmt.Append(nil, value), 0o644))
}

// disk is a file system on two stacked loop devices. A limit on the lower one shows as latency on the upper one, as on a cloud volume.
type disk struct {
	dir string
	// lower and upper are device numbers.
	lower, upper string
}

func mountDisk(t *testing.T) *disk {
	d, image := &disk{dir: t.TempDir()}, filepath.Join(t.TempDir(), "image")
	command(t, "truncate", "--size", "20G", image)
	attach := func(args ...string) (device, number string) {
		device = command(t, "losetup", append([]string{"--find", "--show"}, args...)...)
		t.Cleanup(func() { command(t, "losetup", "--detach", device) })
		return device, command(t, "mountpoint", "--devno", device)
	}
	var device string
	device, d.lower = attach(image)
	device, d.upper = attach("--direct-io=on", device)
	command(t, "mkfs.ext4", "-q", "-N", "32768", device)
	command(t, "mount", device, d.dir)
	t.Cleanup(func() { command(t, "umount", "--lazy", d.dir) })
	return d
}

func (d *disk) logDir() string { return filepath.Join(d.dir, "logs") }

// limit sets one of the lower device's limits, such as write_iops.
func (d *disk) limit(t *testing.T, name string, perSecond int) (heal func()) {
	path := "/sys/fs/cgroup/blkio/blkio.throttle." + name + "_device"
	write(t, path, fmt.Sprint(d.lower, " ", perSecond))
	return func() { write(t, path, d.lower+" 0") }
}

// limitCache lets the disk have only a few dirty pages, as on a host whose page cache has filled up.
func (d *disk) limitCache(t *testing.T) (heal func()) {
	dir := "/sys/class/bdi/" + d.upper
	write(t, dir+"/strict_limit", 1)
	write(t, dir+"/max_ratio_fine", 1)
	return func() {
		write(t, dir+"/max_ratio", 100)
		write(t, dir+"/strict_limit", 0)
	}
}

// limitCPU gives a process a share of one core.
func limitCPU(t *testing.T, pid int, percent int) (heal func()) {
	const root = "/sys/fs/cgroup/cpu"
	dir, err := os.MkdirTemp(root, "kafka")
	require.NoError(t, err)
	write(t, dir+"/cpu.cfs_quota_us", percent*1000)
	write(t, dir+"/cgroup.procs", pid)
	return func() {
		write(t, dir+"/cpu.cfs_quota_us", -1)
		write(t, root+"/cgroup.procs", pid)
		assert.NoError(t, os.Remove(dir))
	}
}
