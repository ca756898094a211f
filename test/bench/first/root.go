package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// root is a chroot with a fresh Debian installation that shares the host's network.
type root struct {
	dir     string
	binds   [][2]string // read-only bind mounts: host path, path in the chroot
	running []*exec.Cmd
}

// setUp is the shell script that creates the chroot. The package's service runs as the broker's user, which here is the
// user running this process.
const setUp = `set -e
cd "$1"
apt-get download debootstrap >/dev/null 2>&1
dpkg-deb -x debootstrap_*.deb tool
DEBOOTSTRAP_DIR=$1/tool/usr/share/debootstrap tool/usr/sbin/debootstrap --variant=minbase --include=systemd,make,git,ca-certificates bookworm root >log ||
  { tail log; exit 1; }
chroot root useradd --system --non-unique --uid 0 --create-home kafka
cp /etc/hosts /etc/resolv.conf root/etc/
cp -L /etc/ssl/certs/ca-certificates.crt root/etc/ssl/certs/`

func newRoot(ctx context.Context, dir, data string) (*root, error) {
	if err := os.Mkdir(dir, 0o755); err != nil {
		return nil, err
	}
	if out, err := exec.CommandContext(ctx, "sh", "-c", setUp, "sh", dir).CombinedOutput(); err != nil {
		return nil, fmt.Errorf("install Debian: %w\n%s", err, out)
	}
	goRoot, err := exec.CommandContext(ctx, "go", "env", "GOROOT").Output()
	if err != nil {
		return nil, fmt.Errorf("find the Go directory: %w", err)
	}
	source, err := os.Getwd()
	return &root{dir: filepath.Join(dir, "root"), binds: [][2]string{
		{source, "/source"}, {strings.TrimSpace(string(goRoot)), "/usr/local/go"}, {data, "/var/lib/kafka/data"}, {"/dev", "/dev"}, {"/proc", "/proc"},
	}}, err
}

// enter is the shell script that runs a shell in the chroot. Each shell has its own mount namespace, so removing the
// chroot never descends into a bind mount.
const enter = `set -e
root=$1 line=$2
shift 2
while [ $# -gt 0 ]; do
  mkdir -p "$root$2"
  mount --bind "$1" "$root$2"
  mount -o remount,bind,ro "$root$2"
  shift 2
done
exec chroot "$root" env -i HOME=/root PATH=/root/go/bin:/usr/local/go/bin:/usr/sbin:/usr/bin:/sbin:/bin DEBIAN_FRONTEND=noninteractive sh -c "cd && $line"`

func (r *root) shell(ctx context.Context, line string) *exec.Cmd {
	args := []string{"--mount", "--propagation", "private", "sh", "-c", enter, "sh", r.dir, line}
	for _, b := range r.binds {
		args = append(args, b[0], b[1])
	}
	return exec.CommandContext(ctx, "unshare", args...)
}

// run runs a command in the chroot, or on the host if it is one of Kafka's tools.
func (r *root) run(ctx context.Context, c command, tools string) ([]byte, error) {
	line := c.line
	if c.instead != "" {
		line = c.instead
	}
	if c.stays {
		line = "exec " + strings.TrimSuffix(line, " &")
	}
	cmd := r.shell(ctx, line)
	if c.kafka {
		cmd = exec.CommandContext(ctx, "sh", "-c", line)
		cmd.Env = append(os.Environ(), "PATH="+tools+":"+os.Getenv("PATH"))
	}
	if !c.stays {
		return cmd.CombinedOutput()
	}
	r.running = append(r.running, cmd)
	return nil, cmd.Start()
}

// close kills the background commands in reverse order.
func (r *root) close() (err error) {
	for _, v := range slices.Backward(r.running) {
		err = errors.Join(err, v.Process.Kill())
		_ = v.Wait() // it was killed
	}
	return err
}
