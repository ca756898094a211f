package hostwatch

import (
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/prometheus/procfs"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/kraftside/kraftside/internal/facts/signals"
)

func write(t *testing.T, root, name, content string) {
	require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(root, name)), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(root, name), []byte(content), 0o600))
}

// connect opens a connection from an address, and returns a function that sends one packet over it.
func connect(t *testing.T, l net.Listener, from string) (send func()) {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}
	client, err := dialer.Dial("tcp", l.Addr().String())
	require.NoError(t, err)
	server, err := l.Accept()
	require.NoError(t, err)
	t.Cleanup(func() {
		client.Close()
		server.Close()
	})
	return func() {
		_, err := client.Write([]byte{1})
		require.NoError(t, err)
		_, err = io.ReadFull(server, make([]byte, 1))
		require.NoError(t, err)
	}
}

func TestConnectionsAndPacketsByAddress(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	of := listeners{bound: parseListeners("PLAINTEXT://"+l.Addr().String(), ""), maxConnections: 50}
	for range 7 {
		connect(t, l, "127.0.0.2")()
	}
	busy := connect(t, l, "127.0.0.3")
	var s sockets
	now := time.Now()
	connections := signals.Value{Kind: signals.Connections, Value: 8, Limit: 50, Source: "127.0.0.2", SourceValue: 7}
	require.Equal(t, []signals.Value{connections}, s.read(of, now))

	for range 96 {
		busy()
	}
	fresh := connect(t, l, "127.0.0.2")
	for range 32 {
		fresh()
	}
	require.Equal(t, []signals.Value{connections}, s.read(of, now), "a scan is followed by a rest")
	connections.Value, connections.SourceValue = 9, 8
	packets := signals.Value{Kind: signals.InboundPackets, Value: 2, Source: "127.0.0.3", SourceValue: 1.5}
	require.Equal(t, []signals.Value{connections, packets}, s.read(of, now.Add(64*time.Second)))

	l.Close()
	require.Empty(t, s.read(of, now.Add(time.Hour)), "the broker no longer listens")
}

func TestParseListeners(t *testing.T) {
	anyAddress := func(port uint16) netip.AddrPort { return netip.AddrPortFrom(netip.Addr{}, port) }
	require.Equal(t,
		[]netip.AddrPort{anyAddress(9091), anyAddress(9092), anyAddress(9094), netip.MustParseAddrPort("[fd00::1]:9095")},
		parseListeners("A://:9091, B://0.0.0.0:9092,controller://:9093,C://kafka-1:9094,D://[fd00::1]:9095,E://nonsense", "OTHER, CONTROLLER"))
	require.Nil(t, parseListeners("", ""))
}

func TestOpenFilesOfTheProcessThatHoldsTheLock(t *testing.T) {
	dir := t.TempDir()
	lock, err := os.Create(filepath.Join(dir, ".lock"))
	require.NoError(t, err)
	defer lock.Close()
	require.Nil(t, findProcess("/", []string{dir}))
	require.NoError(t, unix.FcntlFlock(lock.Fd(), unix.F_SETLK, &unix.Flock_t{Type: unix.F_WRLCK})) // as Java's FileChannel.tryLock does
	p := findProcess("/", []string{t.TempDir(), dir})
	require.Equal(t, os.Getpid(), p.PID)

	before := p.openFiles()[0]
	var limit unix.Rlimit
	require.NoError(t, unix.Getrlimit(unix.RLIMIT_NOFILE, &limit))
	require.EqualValues(t, limit.Cur, before.Limit)
	for range 20 {
		f, err := os.Open(os.DevNull)
		require.NoError(t, err)
		defer f.Close()
	}
	require.Contains(t, p.read(time.Now()), signals.Value{Kind: signals.OpenFiles, Value: before.Value + 20, Limit: before.Limit})
	p.startTime++
	require.Nil(t, p.read(time.Now()), "another process has the ID")
}

func TestThrottling(t *testing.T) {
	for name, test := range map[string]struct{ cgroups, stat string }{
		"version 2":         {"0::/system.slice/kafka.service\n", "sys/fs/cgroup/system.slice/kafka.service/cpu.stat"},
		"both versions":     {"0::/other\n3:cpu,cpuacct:/kafka\n2:cpuset:/\n", "sys/fs/cgroup/cpu/kafka/cpu.stat"},
		"another namespace": {"0::/../kafka\n", "sys/fs/kafka/cpu.stat"},
	} {
		root := t.TempDir()
		write(t, root, "proc/7/cgroup", test.cgroups)
		p := fakeProcess(t, root, 7)
		measure := func(periods, throttled int) (float64, bool) {
			write(t, root, test.stat, fmt.Sprintf("usage_usec 5\nnr_periods %d\nnr_throttled %d\nthrottled_usec 9\n", periods, throttled))
			return p.throttling()
		}
		_, isKnown := measure(1000, 900)
		require.False(t, isKnown, name)
		share, isKnown := measure(1200, 950)
		require.Equal(t, name != "another namespace", isKnown, name)
		require.True(t, !isKnown || share == 0.25, "%s: %v", name, share)
	}
}

func fakeProcess(t *testing.T, root string, pid int) *process {
	fs, err := procfs.NewFS(filepath.Join(root, "proc"))
	require.NoError(t, err)
	proc, err := fs.Proc(pid)
	require.NoError(t, err)
	return &process{Proc: proc, root: root}
}

func TestTheWorstVolumeCounts(t *testing.T) {
	root, now := t.TempDir(), time.Now()
	write(t, root, "sys/kernel", "")
	v := volumes{devices: map[device]string{{259, 1}: "/data/a", {259, 2}: "/data/b"}}
	// Each device has its writes, the milliseconds that they took, and the milliseconds in which it was busy.
	read := func(a, b [3]int) []signals.Value {
		var lines string
		for i, d := range [][3]int{a, b, {1e6, 1e9, 1e9}} {
			lines += fmt.Sprintf(" 259 %d nvme%[1]dn1 0 0 0 0 %d 0 0 %d 0 %d 0 0 0 0 0 0 0\n", i+1, d[0], d[1], d[2])
		}
		write(t, root, "proc/diskstats", lines)
		now = now.Add(10 * time.Second)
		return v.read(root, now)
	}
	require.Empty(t, read([3]int{100, 100, 100}, [3]int{100, 100, 100}))
	require.Equal(t,
		[]signals.Value{{Kind: signals.DiskLatency, Value: 0.25, Source: "/data/b"}, {Kind: signals.DiskUtilization, Value: 0.5, Source: "/data/a"}},
		read([3]int{5100, 5100, 5100}, [3]int{104, 1100, 1100}))
	require.Equal(t, []signals.Value{{Kind: signals.DiskUtilization, Value: 1, Source: "/data/b"}},
		read([3]int{5200, 7, 5200}, [3]int{104, 1100, 11_100}), "a counter of the first has wrapped, and the second hangs")
}

func FuzzParseSocket(f *testing.F) {
	f.Add(append(make([]byte, messageBytes), 5, 0, infoAttribute, 0, 1))
	f.Fuzz(func(t *testing.T, message []byte) {
		s, isValid := parseSocket(message)
		require.Equal(t, len(message) >= messageBytes, isValid)
		require.Equal(t, isValid, s.remote.IsValid())
	})
}

func FuzzKernelFiles(f *testing.F) {
	f.Add("1: POSIX  ADVISORY  WRITE 17198 fe:00:1025 0 EOF\nnr_periods 3")
	f.Fuzz(func(t *testing.T, text string) {
		require.GreaterOrEqual(t, holderOf(text, fileID{device{0xfe, 0}, 1025}), 0)
		require.Equal(t, counter(text, "nr_periods"), counter("other 1\n"+text, "nr_periods"))
	})
}
