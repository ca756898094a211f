//go:build e2e && linux

package safety

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A state is a condition of the cluster, with the kinds of plan to apply in it. The seed determines the order of the plans,
// their brokers and their topics.
type state struct {
	name string
	// enter causes the condition, and returns the function that repairs it.
	enter func(*trial) (repair func())
	plans []string
}

var states = []state{
	{"healthy", isHealthy, strings.Fields(`restart restart rack unregister reassign throttled throttled shrink add-partitions create
		coordinator delete-empty delete-backlog delete-written restart-two retire retire-voter retire-last-copy`)},
	{"broker-down", func(tr *trial) func() { return tr.takeDown(plainBroker) }, strings.Fields(`restart restart rack to-down
		to-down shrink throttled add-partitions create coordinator delete-no-consumer replace-down keep-down delete-subscribed
		unregister-down`)},
	{"voter-down", func(tr *trial) func() { return tr.takeDown(tr.pick(voters)) }, strings.Fields(`restart restart unregister
		to-down reassign shrink throttled add-partitions create delete-consumed replace-down`)},
	{"follower-lags", (*trial).holdBackFollower, strings.Fields(`restart restart rack unregister reassign shrink coordinator
		delete-written delete-backlog delete-consumed restart-throttled`)},
	{"disk-nearly-full", (*trial).shrinkDisk, strings.Fields(`fits fits fits overflows overflows overflows restart create
		add-partitions`)},
}

func isHealthy(*trial) func() { return func() {} }

const laggingTopic = "lagging"

func (tr *trial) takeDown(broker int32) func() {
	tr.must(tr.StopBroker(broker))
	tr.down = broker
	return func() {
		tr.must(tr.StartBroker(broker))
		tr.down, tr.unregistered = 0, 0
	}
}

// holdBackFollower keeps one replica of a topic out of the ISR while its broker runs. The replica misses messages while the
// broker is stopped, and a throttle keeps it from catching up.
func (tr *trial) holdBackFollower() func() {
	follower := tr.pick(tr.BrokerIDs())
	inSync := tr.sample(without(tr.BrokerIDs(), follower), 2)
	t := topic{laggingTopic, 2, [][]int32{append(slices.Clone(inSync), follower)}}
	tr.create(t)
	tr.throttle(topic{t.name, t.minISR, [][]int32{inSync}}, t.replicas, 1, tr.BrokerIDs())
	tr.must(tr.StopBroker(follower))
	tr.preload(t, 96*megabyte)
	tr.must(tr.StartBroker(follower))
	a := tr.start(t)
	tr.lagging = follower
	tr.t.Logf("broker %d is out of the ISR of %v", follower, t)
	return func() {
		assert.NotContains(tr.t, tr.partitions(t.name)[0].ISR, follower, "the follower caught up too early")
		assert.Zero(tr.t, a.missing(deliveryTimeout), "lost messages of %s", t.name)
		a.stop()
		tr.deleteWithGroup(t.name)
		tr.removeThrottle(tr.BrokerIDs())
		tr.lagging = 0
	}
}

const (
	// ballast is the size of a file on every disk, which represents the data of other topics.
	ballast    = 300 * megabyte
	normalSize = 4096 * megabyte
	// spaceLeft is the free space on a nearly full disk.
	spaceLeft = 30 * megabyte
	// diskPollInterval is how often kraftside queries the size of a disk that it cannot mount.
	diskPollInterval = 30 * time.Second
)

// disks is a directory with one tmpfs per broker.
type disks string

func mountDisks(t *testing.T, brokers int32) disks {
	d := disks(t.TempDir())
	for id := range brokers {
		path := d.mountPoint(id + 1)
		require.NoError(t, os.Mkdir(path, 0o755))
		require.NoError(t, syscall.Mount("tmpfs", path, "tmpfs", 0, fmt.Sprint("size=", normalSize)), "the test needs root")
		t.Cleanup(func() { assert.NoError(t, syscall.Unmount(path, syscall.MNT_DETACH)) })
		require.NoError(t, os.WriteFile(filepath.Join(path, "ballast"), make([]byte, ballast), 0o600))
	}
	return d
}

func (d disks) mountPoint(broker int32) string { return filepath.Join(string(d), fmt.Sprint(broker)) }
func (d disks) logDir(broker int32) string     { return filepath.Join(d.mountPoint(broker), "kafka") }

func (d disks) resize(broker int32, bytes int) error {
	return syscall.Mount("", d.mountPoint(broker), "", syscall.MS_REMOUNT, fmt.Sprint("size=", bytes))
}

func (tr *trial) shrinkDisk() func() {
	broker := tr.pick(tr.BrokerIDs())
	var stat syscall.Statfs_t
	tr.must(syscall.Statfs(tr.disks.mountPoint(broker), &stat))
	used := int(stat.Blocks-stat.Bfree) * int(stat.Bsize)
	tr.must(tr.disks.resize(broker, used+spaceLeft))
	tr.nearlyFull = broker
	tr.t.Logf("broker %d has %d of %d MiB free", broker, spaceLeft/megabyte, (used+spaceLeft)/megabyte)
	time.Sleep(diskPollInterval) // real disks do not shrink, so the test does not require kraftside to notice immediately
	return func() {
		tr.must(tr.disks.resize(broker, normalSize))
		tr.nearlyFull = 0
	}
}

// recoverDisk deletes a topic's replicas from the disk of a broker that has exited, and restarts the broker.
func (tr *trial) recoverDisk(broker int32, topic string) {
	replicas, err := filepath.Glob(filepath.Join(tr.disks.logDir(broker), topic+"-*"))
	tr.must(err)
	for _, dir := range replicas {
		tr.must(os.RemoveAll(dir))
	}
	tr.must(tr.Restart(broker))
}
