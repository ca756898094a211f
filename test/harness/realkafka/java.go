//go:build unix

package realkafka

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/test/harness/jvm"
)

// heaps holds the heap size for each role. A test broker replays and serves a few hundred partitions.
var heaps = map[string]string{
	roleZooKeeper: "-Xmx64m", roleController: "-Xmx128m", roleBroker: "-Xmx256m", roleTraining: "-Xmx256m",
}

// fastStartOptions tune a JVM that lives for about a minute, where startup time matters more than peak performance.
var fastStartOptions = []string{"-Xms64m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xshare:auto"}

// java holds the class path and JVM options for running servers of one Kafka version.
type java struct {
	classPath string
	options   []string // passed to every JVM
}

// newJava downloads and prepares the files needed to run servers of the given Kafka version.
func newJava(ctx context.Context, version string) (java, error) {
	classPath, err := jvm.ClassPath(ctx, version)
	if err != nil {
		return java{}, err
	}
	logging, err := jvm.LogConfig()
	if err != nil {
		return java{}, err
	}
	j := java{classPath: classPath, options: append(slices.Clone(fastStartOptions), logging)}
	classes, err := classArchive(ctx, version, j)
	if err != nil {
		return java{}, fmt.Errorf("create the class data archive for Kafka %s: %w", version, err)
	}
	j.options = append(j.options, "-XX:SharedArchiveFile="+classes)
	return j, nil
}

// server returns the command line that starts server n.
func (j java) server(n *node, extra ...string) []string {
	line := slices.Concat([]string{"java", heaps[n.role]}, j.options, extra)
	class := "kafka.Kafka"
	if n.role == roleZooKeeper {
		class = "org.apache.zookeeper.server.ZooKeeperServerMain"
	}
	return append(line, "-cp", j.classPath, class, n.configFile())
}

// storageTool runs Kafka's storage tool in its own JVM.
func (j java) storageTool(ctx context.Context, args ...string) error {
	line := slices.Concat(j.options, []string{"-cp", j.classPath, "kafka.tools.StorageTool"}, args)
	if out, err := exec.CommandContext(ctx, "java", line...).CombinedOutput(); err != nil {
		return fmt.Errorf("format storage: %w\n%s", err, out)
	}
	return nil
}

// classArchive returns the path of the Kafka version's class data sharing archive, which servers map instead of parsing
// the jars. It halves the CPU time of startup and takes about 10 s to build, once per Kafka version. A JVM that cannot
// use the archive starts without it.
func classArchive(ctx context.Context, version string, j java) (string, error) {
	const name = "classes.jsa"
	key := jvm.Digest([]byte(j.classPath + strings.Join(fastStartOptions, " ")))
	dir, err := jvm.Cached("classes-"+version+"-"+key, func(dir string) error {
		return train(ctx, version, j, dir, filepath.Join(dir, name))
	})
	return filepath.Join(dir, name), err
}

// train creates the class data sharing archive. It runs one server in combined mode, so that the classes of both roles
// are loaded, and the JVM writes the archive on exit.
func train(ctx context.Context, version string, j java, dir, file string) error {
	ports, err := FreePorts(2)
	if err != nil {
		return err
	}
	n := &node{id: 1, role: roleTraining, dir: filepath.Join(dir, "training"), port: ports[0]}
	if err := os.MkdirAll(n.dir, 0o755); err != nil {
		return err
	}
	defer os.RemoveAll(n.dir)
	controller := fmt.Sprintf("127.0.0.1:%d", ports[1])
	p := Config{Brokers: 1}.shared()
	p["node.id"] = "1"
	p["process.roles"] = roleBroker + "," + roleController
	p["log.dirs"] = n.dataDir()
	p["listeners"] = plainListener + "://" + n.address() + "," + controllerListener + "://" + controller
	format := []string{"format", "-t", randomID(), "-c", n.configFile()}
	if before(version, "3.9") {
		p["controller.quorum.voters"] = "1@" + controller
	} else {
		p["controller.quorum.bootstrap.servers"] = controller
		format = append(format, "--standalone")
	}
	if err := n.writeConfig(p); err != nil {
		return err
	}
	if err := j.storageTool(ctx, format...); err != nil {
		return err
	}
	if err := n.start(j.server(n, "-XX:ArchiveClassesAtExit="+file)); err != nil {
		return err
	}
	if err := n.await(ctx, "start", n.started); err != nil {
		return errors.Join(err, n.kill())
	}
	return n.stop(ctx)
}
