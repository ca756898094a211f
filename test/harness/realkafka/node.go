//go:build unix

package realkafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"github.com/kraftside/kraftside/test/harness/jvm"
)

const (
	roleController = "controller"
	roleBroker     = "broker"
	roleZooKeeper  = "zookeeper"
	roleTraining   = "training"

	plainListener             = "PLAINTEXT"
	controllerListener        = "CONTROLLER"
	securedListener           = "SECURED"
	securedControllerListener = "SECURED_CONTROLLER"
	plainMap                  = plainListener + ":PLAINTEXT," + controllerListener + ":PLAINTEXT"

	tailLines   = 25
	maxStartLog = 16 << 20
)

// node is the state of one server that persists across process restarts.
type node struct {
	id           int32
	role         string
	rack         string
	mode         mode
	dir          string
	directoryID  string // controllers only: the voter's directory ID
	port         int
	securedPort  int // 0 without security
	combinedPort int // port of the controller listener of a combined node, otherwise 0
	logDirs      int
	java         *java // overrides the cluster's release if not nil
	process      *process
	wanted       bool  // started, and neither stopped nor killed by the test
	logStart     int64 // log file offset at which the current process's output starts
}

// process is one run of a server.
type process struct {
	cmd  *exec.Cmd
	done chan struct{} // closed when the process exits
	err  error         // set before done closes
}

func (n *node) name() string       { return fmt.Sprintf("%s-%d", n.role, n.id) }
func (n *node) dataDir() string    { return filepath.Join(n.dir, "data") }
func (n *node) logFile() string    { return filepath.Join(n.dir, "server.log") }
func (n *node) configFile() string { return filepath.Join(n.dir, "server.properties") }
func (n *node) address() string    { return fmt.Sprintf("127.0.0.1:%d", n.port) }

// dataDirs returns all log directories. The first one holds the metadata log.
func (n *node) dataDirs() []string {
	dirs := []string{n.dataDir()}
	for i := 2; i <= n.logDirs; i++ {
		dirs = append(dirs, fmt.Sprintf("%s-%d", n.dataDir(), i))
	}
	return dirs
}

func (n *node) controllerAddress() string {
	return fmt.Sprintf("127.0.0.1:%d", cmp.Or(n.combinedPort, n.port))
}

func (n *node) securedAddress() string { return fmt.Sprintf("127.0.0.1:%d", n.securedPort) }

func (n *node) listeners() string {
	plain, secured := plainListener, securedListener
	if n.role == roleController {
		plain, secured = controllerListener, securedControllerListener
	}
	l := plain + "://" + n.address()
	if n.securedPort != 0 {
		l += "," + secured + "://" + n.securedAddress()
	}
	return l
}

func (n *node) writeConfig(properties map[string]string) error {
	var b strings.Builder
	for _, k := range slices.Sorted(maps.Keys(properties)) {
		fmt.Fprintf(&b, "%s=%s\n", k, strings.ReplaceAll(properties[k], `\`, `\\`))
	}
	return os.WriteFile(n.configFile(), []byte(b.String()), 0o600)
}

func (n *node) running() bool {
	if n.process == nil {
		return false
	}
	select {
	case <-n.process.done:
		return false
	default:
		return true
	}
}

// start starts the server and appends its output to its log file.
func (n *node) start(command []string) error {
	if n.running() {
		return fmt.Errorf("%s is running", n.name())
	}
	out, err := os.OpenFile(n.logFile(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer out.Close()
	if n.logStart, err = out.Seek(0, io.SeekEnd); err != nil {
		return err
	}
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Stdout, cmd.Stderr, cmd.Dir = out, out, n.dir
	jvm.DieWithParent(cmd)
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start %s: %w", n.name(), err)
	}
	p := &process{cmd: cmd, done: make(chan struct{})}
	go func() {
		p.err = cmd.Wait()
		close(p.done)
	}()
	n.process, n.wanted = p, true
	return nil
}

// stop sends SIGTERM and waits for the server to exit, since a broker first transfers its leaderships. If ctx is done
// before then, stop kills the server and returns an error.
func (n *node) stop(ctx context.Context) error {
	if !n.running() {
		return fmt.Errorf("%s is not running", n.name())
	}
	n.wanted = false
	if err := n.process.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		return fmt.Errorf("stop %s: %w", n.name(), err)
	}
	select {
	case <-n.process.done:
		return nil
	case <-ctx.Done():
		return errors.Join(fmt.Errorf("%s did not stop: %w\n%s", n.name(), ctx.Err(), n.tail()), n.kill())
	}
}

// kill kills the server and waits for it to exit. It is not an error if the server has already exited.
func (n *node) kill() error {
	if n.process == nil {
		return nil
	}
	n.wanted = false
	err := n.process.cmd.Process.Kill()
	if errors.Is(err, os.ErrProcessDone) {
		err = nil
	}
	<-n.process.done
	return err
}

// startedLine matches the last startup message of a KRaft server, a ZooKeeper-mode broker and a ZooKeeper server.
var startedLine = regexp.MustCompile(`Kafka Server started|\[KafkaServer id=\d+\] started|Using checkIntervalMs=`)

// started reports whether the current process has logged that startup is complete. A broker does so once it is
// unfenced.
func (n *node) started() (bool, error) {
	f, err := os.Open(n.logFile())
	if err != nil {
		return false, err
	}
	defer f.Close()
	b, err := io.ReadAll(io.NewSectionReader(f, n.logStart, maxStartLog))
	return startedLine.Match(b), err
}

// tail returns the error lines in the server's log, followed by its last lines.
func (n *node) tail() string {
	b, err := os.ReadFile(n.logFile())
	if err != nil {
		return err.Error()
	}
	lines := strings.Split(strings.TrimRight(string(b), "\n"), "\n")
	end := max(0, len(lines)-tailLines)
	var out []string
	for _, l := range lines[:end] {
		if len(out) < tailLines && (strings.Contains(l, " ERROR ") || strings.Contains(l, " FATAL ")) {
			out = append(out, l)
		}
	}
	return strings.Join(append(out, lines[end:]...), "\n")
}
