//go:build node

package node

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

var (
	condaPackages = []string{
		"kubernetes-node=1.34.3", "kubernetes-server=1.34.3", "kubernetes-client=1.34.3", "kubernetes-helm=4.2.0",
		"cni-plugins=1.3.0", "coredns=1.8.4", "etcd=3.4.16",
	}
	debianPackages = []string{
		"containerd", "runc", "busybox-static", "iptables", "libip4tc2", "libip6tc2", "libxtables12", "libnftnl11",
		"libnetfilter-conntrack3", "libnfnetlink0", "libmnl0",
	}
)

// timeLimit ends the cluster, whatever the tests do.
const timeLimit = time.Hour

// stateDir is the cluster's state directory. It is empty in the process that starts the cluster.
var stateDir = os.Getenv("NODE_DIR")

func TestMain(m *testing.M) {
	if stateDir != "" {
		os.Exit(m.Run())
	}
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := runInCluster(ctx)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "the logs are in bin/node:", err)
		os.Exit(1)
	}
}

// runInCluster starts the cluster, and runs this test binary in it with the same arguments.
func runInCluster(ctx context.Context) (err error) {
	if os.Getuid() != 0 {
		return errors.New("only root can run a kubelet")
	}
	dir, err := os.MkdirTemp("", "kraftside-node-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	env, err := prepare(ctx, dir)
	if err != nil {
		return err
	}
	cgroups, err := createCgroups(filepath.Base(dir))
	defer func() { err = errors.Join(err, removeCgroups(cgroups)) }()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, timeLimit)
	defer cancel()
	const enter = `for dir in $NODE_CGROUPS; do echo $$ >"$dir/cgroup.procs"; done
		exec unshare --mount --net --pid --uts --ipc --cgroup --mount-proc --kill-child bash testdata/node.sh "$@"`
	cmd := exec.CommandContext(ctx, "sh", append([]string{"-ec", enter, "sh"}, os.Args...)...)
	cmd.Env = slices.Concat(os.Environ(), env, []string{"NODE_CGROUPS=" + strings.Join(cgroups, " ")})
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	jvm.DieWithParent(cmd)
	return cmd.Run()
}

// prepare fetches and builds everything that the cluster needs, and returns the environment that node.sh expects.
func prepare(ctx context.Context, dir string) (env []string, err error) {
	conda, err := jvm.Cached("node-conda-"+jvm.Digest(fmt.Append(nil, condaPackages)), func(dir string) error {
		return run(ctx, "micromamba", slices.Concat(
			[]string{"create", "--yes", "--prefix", dir + "/env", "--channel", "conda-forge"}, condaPackages)...)
	})
	if err != nil {
		return nil, err
	}
	debian, err := jvm.DebianPackages(ctx, "node-debian-"+jvm.Digest(fmt.Append(nil, debianPackages)), debianPackages...)
	if err != nil {
		return nil, err
	}
	cache, err := jvm.CacheDir()
	if err != nil {
		return nil, err
	}
	classPath, err := jvm.ClassPath(ctx, jvm.Newest) // the cluster cannot download
	if err != nil {
		return nil, err
	}
	javaHome, javaFiles, err := prepareJava(ctx, classPath, dir)
	if err != nil {
		return nil, err
	}
	platform, err := preparePlatform(ctx)
	if err != nil {
		return nil, err
	}
	packages, err := realkafka.Librdkafka(ctx)
	if err != nil {
		return nil, err
	}
	python, err := exec.CommandContext(ctx, "python3", "-c", "import sys; print(sys.base_prefix, end='')").Output()
	if err != nil {
		return nil, err
	}
	logs, err := filepath.Abs("../../../bin/node")
	if err != nil {
		return nil, err
	}
	images := filepath.Join(dir, "images")
	err = errors.Join(
		os.RemoveAll(logs), os.MkdirAll(logs, 0o755), os.Mkdir(images, 0o755),
		build(ctx, "kraftside", "grpcnotrace", filepath.Join(dir, "kraftside")),
		build(ctx, "kraftside", "grpcnotrace,beside", filepath.Join(dir, "sidecar")),
		build(ctx, "sidecar", "grpcnotrace,beside", filepath.Join(dir, "sidecar-run")),
	)
	if err == nil {
		err = writeImages(images, filepath.Join(dir, "sidecar"), filepath.Join(debian, "bin/busybox"), javaFiles)
	}
	return append(platform,
		"NODE_JAVA="+javaHome, "NODE_JARS="+filepath.Dir(filepath.SplitList(classPath)[0]),
		"NODE_DIR="+dir, "NODE_LOGS="+logs, "NODE_IMAGES="+images, "NODE_CONDA="+conda+"/env",
		"NODE_DEBIAN="+debian, "KRAFTSIDE_CACHE="+cache, "NODE_PYTHON="+string(python), "NODE_PACKAGES="+packages,
	), err
}

func build(ctx context.Context, command, tags, to string) error {
	return run(ctx, "env", "CGO_ENABLED=0", "go", "build", "-tags", tags, "-ldflags", "-s -w", "-o", to, "../../../cmd/"+command)
}

func run(ctx context.Context, name string, args ...string) error {
	if out, err := exec.CommandContext(ctx, name, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s %s: %w\n%s", name, strings.Join(args, " "), err, out)
	}
	return nil
}

// createCgroups creates the cluster's cgroup in each hierarchy, and returns the directories. On cgroup v1, they are below
// this process's cgroups, whose limits therefore still apply.
func createCgroups(name string) (dirs []string, err error) {
	const root = "/sys/fs/cgroup"
	if _, err := os.Stat(root + "/cgroup.controllers"); err == nil {
		dir := filepath.Join(root, name)
		return []string{dir}, os.Mkdir(dir, 0o755)
	}
	memberships, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return nil, err
	}
	for line := range strings.FieldsSeq(string(memberships)) {
		fields := strings.SplitN(line, ":", 3) // hierarchy, controllers, path
		if fields[1] == "" {
			continue
		}
		parent := filepath.Join(root, strings.TrimPrefix(fields[1], "name="), fields[2])
		dir := filepath.Join(parent, name)
		if err := os.Mkdir(dir, 0o755); err != nil {
			return dirs, err
		}
		dirs = append(dirs, dir)
		// A new cpuset is empty. The cluster also gets the CPU weight of the many processes that it holds.
		for _, file := range []string{"cpuset.cpus", "cpuset.mems", "cpu.shares"} {
			value, err := os.ReadFile(filepath.Join(parent, file))
			if file == "cpu.shares" {
				value = []byte("16384")
			}
			if err == nil {
				err = os.WriteFile(filepath.Join(dir, file), value, 0o644)
			}
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				return dirs, err
			}
		}
	}
	return dirs, nil
}

// removeCgroups removes cgroups and their children. It retries while the kernel is still ending their processes.
func removeCgroups(dirs []string) (err error) {
	for range 30 {
		err = nil
		for _, dir := range dirs {
			if _, missing := os.Stat(dir); missing == nil {
				err = errors.Join(err, run(context.Background(), "find", dir, "-depth", "-type", "d", "-delete"))
			}
		}
		if err == nil {
			break
		}
		time.Sleep(time.Second)
	}
	return err
}
