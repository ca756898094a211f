package privacy

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/internal/protocol/logdir/logdirtest"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/kraftsidebin"
	"github.com/kraftside/kraftside/test/harness/launch"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/harness/webtest"
	"github.com/kraftside/kraftside/test/replay/simquorum"
)

const (
	clusterID = "Cnk3vNk7SpiiE2eSm0TUTg"
	token     = "5f1d0c7be2a94c3d8e6b7a09f4d2c1e3"
	// groupPrefix starts the name of every group.
	groupPrefix = "confidential-payroll-"
)

type user struct{ uid, gid uint32 }

// The IDs need no accounts.
var (
	root     = user{0, 0}
	service  = user{61001, 61001} // runs the sidecars
	operator = user{61002, 61001} // is in the token file's group
	stranger = user{61003, 61003}
)

func (u user) attributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: u.uid, Gid: u.gid}, Pdeathsig: syscall.SIGKILL}
}

// fleet is the sidecars of two brokers. Their access settings are the defaults, plus the token that the installation creates.
type fleet struct {
	t   *testing.T
	dir string
	// These are indexed by broker ID. Each broker coordinates one group.
	http, admin, groups [2]string
	// peerTraffic is everything that the sidecars have sent each other.
	peerTraffic capture
}

func startFleet(t *testing.T) *fleet {
	if os.Geteuid() != 0 {
		t.Skip("only root can start processes as other users")
	}
	dir, err := os.MkdirTemp("", "privacy") // other users cannot enter t.TempDir
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, os.RemoveAll(dir)) })
	f := &fleet{t: t, dir: dir}
	f.install()
	brokers, err := kfake.NewCluster(kfake.NumBrokers(2), kfake.ClusterID(clusterID))
	require.NoError(t, err)
	t.Cleanup(brokers.Close)
	ports, err := realkafka.FreePorts(4)
	require.NoError(t, err)
	for id := range f.http {
		f.http[id], f.admin[id] = fmt.Sprint("127.0.0.1:", ports[id]), fmt.Sprint("127.0.0.1:", ports[2+id])
	}
	for id, broker := range brokers.ListenAddrs() {
		data := f.writeLogDir(id, brokers.ListenAddrs())
		cmd := launch.Sidecar(f.path("kraftside"), "--kafka.bootstrap", broker, "--store.dir", filepath.Join(data, "store"),
			"--metadata.source", "dir", "--metadata.dir", data, "--offsets.source", "dir", "--offsets.dirs", data,
			"--http.listen", f.http[id], "--admin.listen", f.admin[id], "--http.token-file", f.path("etc/kraftside/token"),
			"--peers.address", strings.Replace(f.peerTraffic.tap(t, f.http[1-id]), "127.0.0.1", "{host}", 1))
		cmd.Dir, cmd.Env, cmd.SysProcAttr = dir, []string{}, service.attributes()
		launch.ForTest(t, cmd)
	}
	return f
}

func (f *fleet) path(name string) string { return filepath.Join(f.dir, name) }

func (f *fleet) run(command ...string) {
	out, err := exec.Command(command[0], command[1:]...).CombinedOutput()
	require.NoError(f.t, err, "%s", out)
}

// install copies the binaries to where every user can run them, and creates the token as docs/install.md does.
func (f *fleet) install() {
	self, err := os.Executable()
	require.NoError(f.t, err)
	binary := kraftsidebin.Path(f.t)
	for name, source := range map[string]string{"kraftside": binary, "kraftside-run": binary + "-run", "proxy": self} {
		f.run("install", "-m", "0755", source, f.path(name))
	}
	require.NoError(f.t, os.Chmod(f.dir, 0o755))
	source := filepath.Join(f.t.TempDir(), "token")
	require.NoError(f.t, os.WriteFile(source, []byte(token+"\n"), 0o600))
	f.run("install", "-D", "-m", "0440", "-g", fmt.Sprint(service.gid), source, f.path("etc/kraftside/token"))
}

// writeLogDir creates a broker's log directory, with the cluster's metadata and one group.
func (f *fleet) writeLogDir(id int, brokers []string) (dir string) {
	lines := []string{
		`FeatureLevelRecord {"name":"metadata.version","featureLevel":33}`,
		fmt.Sprintf(`TopicRecord {"name":%q,"topicId":%q}`, kafka.OffsetsTopic, webtest.TopicID(9)),
	}
	for b, address := range brokers {
		host, port, err := net.SplitHostPort(address)
		require.NoError(f.t, err)
		lines = append(lines,
			fmt.Sprintf(`RegisterBrokerRecord {"brokerId":%d,"fenced":false,"endPoints":[{"name":"PLAINTEXT","host":%q,"port":%s}]}`,
				b, host, port),
			fmt.Sprintf(`PartitionRecord {"topicId":%q,"partitionId":%d,"replicas":[%[2]d],"isr":[%[2]d],"leader":%[2]d,"leaderEpoch":1}`,
				webtest.TopicID(9), b))
	}
	c := webtest.New(f.t, pipeline.Options{NodeID: kafka.NoNode, Scope: pipeline.All})
	c.Metadata(lines...)
	var records [][]byte
	require.NoError(f.t, c.View().Image.Write(func(r record.Message, version int16) error {
		frame, err := record.AppendFrame(nil, r, version)
		records = append(records, frame)
		return err
	}))
	dir = f.path(fmt.Sprint("broker-", id))
	// The fake brokers report that they have applied offset 1, so the snapshot ends there.
	logdirtest.New(f.t, filepath.Join(dir, logdir.PartitionName(kafka.MetadataTopic, 0)), 2).Snapshot(2, 1, simquorum.Snapshot(1, records...))
	logdirtest.Replace(f.t, filepath.Join(dir, "meta.properties"), fmt.Sprintf("version=1\ncluster.id=%s\nnode.id=%d\n", clusterID, id))

	for i := 0; f.groups[id] == ""; i++ {
		if partition, _ := c.View().PartitionOf(fmt.Sprint(groupPrefix, i)); partition == int32(id) {
			f.groups[id] = fmt.Sprint(groupPrefix, i)
		}
	}
	c.Written = func(partition int32, batch []byte) {
		require.NotEqual(f.t, offsetslog.NoPartition, partition)
		log := logdirtest.New(f.t, filepath.Join(dir, logdir.PartitionName(kafka.OffsetsTopic, partition)), 0)
		require.NoError(f.t, os.WriteFile(log.Path(0), batch, 0o600))
	}
	c.Groups(int32(id), fmt.Sprintf(`3 {"groupId":%q} {"epoch":1}`, f.groups[id]))
	logdirtest.WriteHighWatermarks(f.t, dir, kafka.OffsetsTopic, map[int32]kafka.Offset{int32(id): 1})
	f.run("chown", "-R", fmt.Sprint(service.uid), dir)
	return dir
}

// command returns a kraftside command for a user, which finds the fleet's token at its default path.
func (f *fleet) command(as user, args ...string) *exec.Cmd {
	const script = `mount --bind "$0/etc" /etc && uid=$1 gid=$2 && shift 2 &&
		exec setpriv --reuid "$uid" --regid "$gid" --clear-groups --pdeathsig KILL "$0/kraftside" "$@"`
	cmd := exec.Command("sh", append([]string{"-c", script, f.dir, fmt.Sprint(as.uid), fmt.Sprint(as.gid)}, args...)...)
	cmd.Dir, cmd.Env = f.dir, []string{"PATH=" + os.Getenv("PATH"), "HOME=" + f.dir}
	cmd.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS} // Go makes the namespace's mounts private
	return cmd
}

// output runs a kraftside command, and returns what it prints, including any error.
func (f *fleet) output(as user, args ...string) string {
	out, err := f.command(as, args...).CombinedOutput()
	if err != nil {
		return fmt.Sprintf("%s%v", out, err)
	}
	return string(out)
}
