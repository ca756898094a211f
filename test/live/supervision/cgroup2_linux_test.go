//go:build node

package supervision

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/replay/simquorum"
)

// guestInit is the virtual machine's first process. It runs this test binary.
const guestInit = `#!/busybox sh
/busybox mkdir -p /bin /proc /sys /dev /tmp
/busybox --install -s /bin
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t devtmpfs devtmpfs /dev
mount -t tmpfs tmpfs /tmp
mount -t cgroup2 cgroup2 /sys/fs/cgroup
echo +memory >/sys/fs/cgroup/cgroup.subtree_control
ip link set lo up
PATH=/bin HOME=/tmp GUEST_BINARY=/kraftside /test -test.v -test.run '^TestCgroupV2$'
poweroff -f
`

// TestCgroupV2 runs the supervisor in a cgroup that is configured as the kubelet does on cgroup v2, where an OOM kills
// every process. A machine cannot switch cgroup versions, so the test runs itself in a virtual machine without a network.
func TestCgroupV2(t *testing.T) {
	if guestBinary == "" {
		runInGuest(t)
		return
	}
	t.Run("oversized snapshot", func(t *testing.T) {
		s, cgroup := inContainer(t, "metadata: {source: dir, dir: kafka}")
		require.NoError(t, simquorum.WriteLargeLogDir(filepath.Join(s.dir, "kafka"), clusterID, 0, 400_000))
		s.start()
		t.Log(s.await("/readyz", "the instance is idle because its worker ran out of memory 3 times in a row"))
		require.Contains(t, read(t, cgroup, "memory.events"), "oom_kill 0\n")
		s.stop()
	})
	// Only polling can see memory that the worker does not map, such as files in a memory-backed emptyDir.
	t.Run("other memory", func(t *testing.T) {
		s, cgroup := inContainer(t, "")
		s.start()
		s.awaitWorker()
		grow := exec.Command("sh", "-c", `until grep -q "stopped before" log; do head -c 300000 /dev/zero >>file; sleep 0.1; done`)
		grow.Dir, grow.SysProcAttr = s.dir, s.attributes
		require.NoError(t, grow.Run())
		require.NoError(t, os.Remove(filepath.Join(s.dir, "file")))
		s.await("/readyz", "was restarted: its worker ran out of memory")
		require.Contains(t, read(t, cgroup, "memory.events"), "oom_kill 0\n")
		s.stop()
	})
	t.Run("group kill", func(t *testing.T) {
		s, cgroup := inContainer(t, "")
		for range 3 {
			s.start()
			s.awaitWorker()
			burst := exec.Command("dd", "if=/dev/zero", "of=/dev/null", "bs=200M", "count=1")
			burst.SysProcAttr = s.attributes
			require.EqualError(t, burst.Run(), "signal: killed")
			require.EqualError(t, s.process.Wait(), "signal: killed")
			await.True(t, "an empty cgroup", func() bool { return read(t, cgroup, "cgroup.procs") == "" })
		}
		s.start()
		t.Log(s.await("/readyz", "the instance is idle because its container was killed 3 times in a row"))
		s.stop()
	})
	// In a new network namespace, as in a new pod, no broker is listening yet.
	t.Run("idle before the broker", func(t *testing.T) {
		s, _ := inContainer(t, "")
		require.NoError(t, os.Mkdir(filepath.Join(s.dir, "store"), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(s.dir, "store", "STARTS"), []byte("3\n"), 0o600))
		s.attributes.Cloneflags = syscall.CLONE_NEWNET
		s.start()
		await.True(t, "the log", func() bool { return strings.Contains(s.process.Log(), "waiting for the broker to start listening") })
		require.Contains(t, s.process.Log(), "the instance is idle")
		require.NotContains(t, read(t, fmt.Sprint("/proc/", s.child()), "net/tcp"), " 0A ", "a socket is listening")
		s.stop()
	})
}

// inContainer returns a sidecar that starts in a new cgroup with a memory limit of 64 MiB, and the cgroup's directory.
func inContainer(t *testing.T, settings string) (*sidecar, string) {
	s := newSidecar(t, settings)
	cgroup, err := os.MkdirTemp("/sys/fs/cgroup", "container-")
	require.NoError(t, err)
	for file, value := range map[string]string{"memory.max": "64M", "memory.oom.group": "1"} {
		require.NoError(t, os.WriteFile(filepath.Join(cgroup, file), []byte(value), 0o644))
	}
	dir, err := os.Open(cgroup)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, dir.Close()) })
	s.attributes = &syscall.SysProcAttr{UseCgroupFD: true, CgroupFD: int(dir.Fd())}
	return s, cgroup
}

func read(t *testing.T, dir, file string) string {
	content, err := os.ReadFile(filepath.Join(dir, file))
	require.NoError(t, err)
	return string(content)
}

// runInGuest boots Debian's kernel under software emulation, with this test binary in its initial RAM disk.
func runInGuest(t *testing.T) {
	run := func(name string, args ...string) string {
		out, err := exec.CommandContext(await.Context(t), name, args...).CombinedOutput()
		require.NoError(t, err, "%s: %s", name, out)
		return strings.ReplaceAll(string(out), "\r", "")
	}
	kernel := regexp.MustCompile(`linux-image-\d\S+`).FindString(run("apt-cache", "depends", "linux-image-cloud-amd64"))
	debian, err := jvm.DebianPackages(t.Context(), kernel, kernel, "busybox-static")
	require.NoError(t, err)
	self, err := os.Executable()
	require.NoError(t, err)
	root, disk := t.TempDir(), filepath.Join(t.TempDir(), "initrd")
	require.NoError(t, os.WriteFile(filepath.Join(root, "init"), []byte(guestInit), 0o755))
	for name, from := range map[string]string{
		"busybox": debian + "/bin/busybox", "kraftside": binary(t), "kraftside-run": binary(t) + "-run", "test": self,
	} {
		run("cp", from, filepath.Join(root, name))
	}
	run("sh", "-c", `cd "$0" && ls | ./busybox cpio -o -H newc >"$1"`, root, disk)
	out := run("qemu-system-x86_64", "-m", "2G", "-nographic", "-no-reboot", "-nic", "none", "-initrd", disk,
		"-kernel", fmt.Sprintf("%s/boot/vmlinuz-%s", debian, strings.TrimPrefix(kernel, "linux-image-")),
		"-append", "console=ttyS0 loglevel=0 panic=-1")
	_, results, _ := strings.Cut(out, "=== RUN")
	t.Logf("on %s:\n=== RUN%s", kernel, results)
	require.Contains(t, out, "\nPASS\n")
	require.Equal(t, 5, strings.Count(out, "--- PASS"))
}
