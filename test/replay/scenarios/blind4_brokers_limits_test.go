//go:build unix

package scenarios

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// mountBlockDevice covers a broker's tmpfs with an ext4 file system on a loop device, whose reads a cgroup can limit.
func (c *testCluster) mountBlockDevice(broker int32) {
	path := c.disk(broker, 1)
	image := filepath.Join(path, "image")
	c.command("truncate", "--size", "200G", image)
	c.command("mkfs.ext4", "-q", "-m", "0", "-N", "32768", "-O", "^has_journal,^resize_inode", image)
	c.command("mount", "-o", "loop", image, path)
	c.batch.Cleanup(func() { c.command("umount", "--lazy", path) })
	require.NoError(c.batch, os.Remove(filepath.Join(path, "lost+found"))) // Kafka expects only partition directories
}

// brokerCgroup is a cgroup v1 below the cgroup of this process.
type brokerCgroup struct {
	*brokerTrial
	dir string
}

// newCgroup creates a cgroup of the given controller. The caller must remove it.
func (b *brokerTrial) newCgroup(controller string) brokerCgroup {
	memberships, err := os.ReadFile("/proc/self/cgroup")
	b.must(err)
	own := regexp.MustCompile(`[:,]` + controller + `(?:,\w+)*:(.*)`).FindSubmatch(memberships)
	require.NotNil(b.t, own, "no cgroup v1 controller %s", controller)
	dir, err := os.MkdirTemp(filepath.Join("/sys/fs/cgroup", controller, string(own[1])), "kafka")
	b.must(err)
	return brokerCgroup{b, dir}
}

func (g brokerCgroup) write(file string, value any) {
	assert.NoError(g.t, os.WriteFile(filepath.Join(g.dir, file), fmt.Append(nil, value), 0o644))
}

// addBroker moves the broker's current process into the cgroup.
func (g brokerCgroup) addBroker() { g.write("cgroup.procs", g.PID(g.broker)) }

// remove moves the processes to the parent cgroup, and deletes the cgroup.
func (g brokerCgroup) remove() {
	pids, err := os.ReadFile(filepath.Join(g.dir, "cgroup.procs"))
	assert.NoError(g.t, err)
	for pid := range strings.FieldsSeq(string(pids)) {
		g.write("../cgroup.procs", pid)
	}
	if err := os.Remove(g.dir); err != nil { // a thread may still be exiting
		g.batch.Cleanup(func() { assert.NoError(g.batch, os.Remove(g.dir)) })
	}
}

// slowBrokerDisk limits the read rate of a broker's block device.
type slowBrokerDisk struct {
	brokerCgroup
	// device is the device number, as MAJOR:MINOR.
	device string
}

// slowDownDisk sets a read rate at which the broker's log recovery outlasts the question. The caller must call restore.
func (b *brokerTrial) slowDownDisk() slowBrokerDisk {
	const recoverySeconds = 400
	device, err := exec.Command("mountpoint", "--fs-devno", b.disk(b.broker, 1)).Output()
	b.must(err)
	var size int64
	for _, segment := range b.segmentFiles() {
		if info, err := os.Stat(segment); err == nil {
			size += info.Size()
		}
	}
	d := slowBrokerDisk{b.newCgroup("blkio"), strings.TrimSpace(string(device))}
	d.limit(size / recoverySeconds)
	b.note("broker %d has %d bytes of segments, and reads %d bytes per second", b.broker, size, size/recoverySeconds)
	return d
}

// segmentFiles returns the broker's log segments, without the metadata log.
func (b *brokerTrial) segmentFiles() (files []string) {
	all, _ := filepath.Glob(filepath.Join(b.disk(b.broker, 1), "*", "*.log")) // the pattern is valid
	for _, file := range all {
		if !strings.Contains(file, "__cluster_metadata") {
			files = append(files, file)
		}
	}
	return files
}

// limit sets the read rate. Zero means no limit.
func (d slowBrokerDisk) limit(bytesPerSecond int64) {
	d.write("blkio.throttle.read_bps_device", fmt.Sprint(d.device, " ", bytesPerSecond))
}

// launchCold starts the broker under the limit, with none of its segments in the page cache, as on another host.
func (d slowBrokerDisk) launchCold() {
	d.command("sync", "--file-system", d.disk(d.broker, 1))
	for _, segment := range d.segmentFiles() {
		assert.NoError(d.t, exec.Command("dd", "if="+segment, "iflag=nocache", "count=0").Run())
	}
	if assert.NoError(d.t, d.Launch(d.broker)) {
		d.addBroker()
		d.note("broker %d is launched", d.broker)
	}
}

func (d slowBrokerDisk) restore() {
	d.limit(0)
	d.remove()
}
