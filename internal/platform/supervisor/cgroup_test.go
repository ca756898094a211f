package supervisor

import (
	"io"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

const (
	mountV2 = "35 24 0:30 / /sys/fs/cgroup ro,nosuid shared:9 - cgroup2 cgroup2 rw,nsdelegate\n"
	// A hybrid host mounts both versions, and the container runtime shows only the container's subtree.
	mountsV1 = "40 39 0:31 /kubepods/pod1/c /sys/fs/cgroup/cpu ro - cgroup cgroup rw,cpu,cpuacct\n" +
		"41 39 0:32 /kubepods/pod1/c /sys/fs/cgroup/memory ro master:7 - cgroup cgroup rw,memory\n" +
		"42 39 0:33 / /sys/fs/cgroup/unified rw - cgroup2 cgroup2 rw\n"
	membershipsV1 = "5:cpu,cpuacct:/kubepods/pod1/c\n4:memory:/kubepods/pod1/c\n0::/\n"
)

func TestFindCgroup(t *testing.T) {
	for _, c := range []struct{ name, memberships, mounts, want string }{
		{"v2 container", "0::/\n", mountV2, "/sys/fs/cgroup"},
		{"systemd unit", "0::/system.slice/kraftside.service\n", mountV2, "/sys/fs/cgroup/system.slice/kraftside.service"},
		{"v1 container", membershipsV1, mountsV1, "/sys/fs/cgroup/memory"},
		{"escaped name", `0::/a\x2db`, `1 1 0:1 /a\134x2db /c rw - cgroup2 none rw`, "/c"},
		{"another subtree", "4:memory:/kubepods/pod1/c2\n", mountsV1, ""},
		{"outside the namespace", "0::/../other\n", mountV2, ""},
		{"no cgroup", "", mountV2, ""},
	} {
		dir, _ := findCgroup(c.memberships, c.mounts)
		require.Equal(t, c.want, dir, c.name)
	}
}

func gaugeOn(t *testing.T, configured int64, files map[string]string) *gauge {
	root, tree := t.TempDir(), fstest.MapFS{}
	for name, content := range files {
		tree[name] = &fstest.MapFile{Data: []byte(content)}
	}
	require.NoError(t, os.CopyFS(root, tree))
	return newGauge(root, configured)
}

// In both versions, page cache and reclaimable slab fill the container, and do not count.
func TestGauge(t *testing.T) {
	v1 := map[string]string{
		"proc/self/cgroup": membershipsV1, "proc/self/mountinfo": mountsV1,
		"sys/fs/cgroup/memory/memory.limit_in_bytes": "402653184\n",
		"sys/fs/cgroup/memory/memory.oom_control":    "oom_kill_disable 1\nunder_oom 0\noom_kill 2\n",
		"sys/fs/cgroup/memory/memory.stat": "cache 380000000\nrss 20000000\ntotal_cache 380000000\n" +
			"total_rss 20000000\ntotal_rss_huge 2097152\ntotal_shmem 7\ntotal_active_file 300000000\n",
	}
	v2 := map[string]string{
		"proc/self/cgroup": "0::/\n", "proc/self/mountinfo": mountV2,
		"sys/fs/cgroup/memory.max":    "402653184\n",
		"sys/fs/cgroup/memory.events": "max 900\noom 3\noom_kill 2\noom_group_kill 1\n",
		"sys/fs/cgroup/memory.stat": "anon 20000000\nfile 370000000\nkernel 9000006\nkernel_stack 1\npagetables 2\n" +
			"sock 1\nshmem 1\nanon_thp 2097152\nactive_anon 20000000\nslab_reclaimable 9000000\nslab_unreclaimable 2\n",
	}
	for _, files := range []map[string]string{v1, v2} {
		g := gaugeOn(t, 0, files)
		require.Equal(t, memory{limit: 384 * mib, used: 20000007, oomKills: 2}, g.read())
		require.False(t, g.read().exhausted())
		require.Zero(t, testing.AllocsPerRun(10, func() { g.read() }))
		require.Equal(t, memory{limit: 64 * mib, oomKills: 2}, gaugeOn(t, 64*mib, files).read())
		require.EqualValues(t, 384*mib, gaugeOn(t, 1024*mib, files).read().limit)
	}
	v1["sys/fs/cgroup/memory/memory.limit_in_bytes"], v2["sys/fs/cgroup/memory.max"] = "9223372036854771712\n", "max\n"
	for _, files := range []map[string]string{v1, v2} {
		require.Equal(t, memory{oomKills: 2}, gaugeOn(t, 0, files).read())
	}
	require.Equal(t, memory{limit: 64 * mib}, gaugeOn(t, 64*mib, nil).read())
}

func TestParseLimit(t *testing.T) {
	for text, want := range map[string]int64{"": 0, "384MiB": 384 * mib, " 384 Mi\n": 384 * mib, "1Gi": 1 << 30, "99": 99} {
		got, err := ParseLimit(text)
		require.NoError(t, err)
		require.Equal(t, want, got, text)
	}
	for _, text := range []string{"384MB", "1.5Gi", "-1", "0", "Mi", "99999999999Gi"} {
		_, err := ParseLimit(text)
		require.ErrorContains(t, err, "expected a size such as 384MiB", text)
	}
}

func FuzzParsers(f *testing.F) {
	f.Add(membershipsV1, mountsV1)
	f.Add("384MiB", "anon 1\nfatal error: x\n")
	f.Fuzz(func(t *testing.T, a, b string) {
		findCgroup(a, b)
		sum([]byte(b), "anon")
		if limit, err := ParseLimit(a); err == nil {
			require.GreaterOrEqual(t, limit, int64(0))
		}
		require.LessOrEqual(t, len(relay(io.Discard, strings.NewReader(b))), maxDetail)
	})
}
