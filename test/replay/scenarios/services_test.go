//go:build unix

package scenarios

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// These frameworks have a service, as do the libraries.
const (
	springKafka  = "spring"
	kafkaStreams = "streams"
)

// These services have reported bugs. The names of the JVM services are their main classes.
const (
	pipelines      = "Pipelines"
	twoListeners   = "TwoListenerService"
	legacy         = "Legacy"
	pythonDefects  = "python-defects"
	twoSubscribers = "two-subscribers"
)

// program is how to run one of the services that members/services/README.md describes.
type program struct {
	command, env []string
	// dumper is the command that prints the threads of a process, given its ID. Without one, the program prints them on SIGUSR1.
	dumper []string
}

func (s *reproduction) program(library string) program {
	onJVM := func(class, zone string) program {
		dir := s.installJVMServices(library)
		return program{
			command: []string{"java", "-Xmx192m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Djava.io.tmpdir=" + s.t.TempDir(),
				"-cp", dir + string(os.PathListSeparator) + filepath.Join(dir, "*"), "shop." + class},
			env: []string{"TZ=" + zone}, dumper: []string{"jstack"},
		}
	}
	inPython := func(script, packages string) program {
		spy := s.install("py-spy", `python3 -m pip install --target "$DIR" py-spy==0.4.1`)
		return program{
			command: []string{"python3", "-B", "members/services/python/" + script}, env: []string{"PYTHONPATH=" + packages},
			dumper: []string{filepath.Join(spy, "bin", "py-spy"), "dump", "--pid"},
		}
	}
	switch library {
	case java:
		return onJVM("PlainService", "America/New_York")
	case springKafka:
		return onJVM("SpringService", "Europe/Berlin")
	case kafkaStreams:
		return onJVM("StreamsService", "Asia/Kolkata")
	case pipelines, twoListeners, legacy:
		return onJVM(library, "UTC")
	case pythonDefects:
		return inPython("with_defects.py", s.installPythonLibraries())
	case twoSubscribers:
		p := s.unseenProgram(fastStream, inPython)
		p.command = []string{"python3", "-B", "members/services/unseen/faststream/two_subscribers.py"}
		return p
	case librdkafka:
		packages, err := realkafka.Librdkafka(s.t.Context())
		s.must(err)
		return inPython("with_confluent.py", packages)
	case kafkaPython:
		return inPython("with_kafka_python.py", s.installPythonLibraries())
	case aiokafka:
		return inPython("with_aiokafka.py", s.installPythonLibraries())
	case camel, fastStream, watermill:
		return s.unseenProgram(library, inPython)
	case kafkaJS:
		return program{command: []string{"node", "members/services/with_kafkajs.js"}, env: []string{"NODE_PATH=" + s.installKafkaJS()}}
	}
	dir := s.install("go-services", `go build -trimpath -o "$DIR/service" ./services/golang`, "go.sum", "services/golang/main.go",
		"services/golang/franzgo.go", "services/golang/sarama.go", "services/golang/kafkago.go", "services/golang/joins.go")
	return program{command: []string{filepath.Join(dir, "service"), library}}
}

// installJVMServices returns the directory with the classes and the jars of a JVM service.
func (s *reproduction) installJVMServices(library string) string {
	if library != legacy {
		return s.installMaven("services/jvm", "Shop", "PlainService", "SpringService", "StreamsService", "Pipeline", pipelines, twoListeners)
	}
	const pom, source = "services/legacy/pom.xml", "services/legacy/Legacy.java"
	return s.install("legacy", `mvn -q -B -f `+pom+` dependency:copy-dependencies dependency:copy -DoutputDirectory="$DIR" \
		-Dartifact=io.confluent.parallelconsumer:parallel-consumer-core:0.3.0.0 &&
		javac -proc:none -nowarn -cp "$DIR/*" -d "$DIR" `+source, pom, source)
}

// service is a deployment of a program with one replica. Its log spans restarts, as it does with Compose or journald.
type service struct {
	*cell
	program
	database *database
	topic    string
	// suffix distinguishes the saved files of a group's further services. A replay reads only those without a suffix.
	suffix string
	// settings holds the variables of the processes that start next.
	settings map[string]string

	mu      sync.Mutex
	process *os.Process
	// halt ends the supervision and the process, with a signal.
	halt func(os.Signal)
	log  bytes.Buffer
	dump []byte
}

const (
	restartDelay = 25 * time.Second
	// After maxBurst lines, a process may print one line per linePause. Some programs would otherwise use a whole CPU to log an error.
	maxBurst, linePause = 2000, 20 * time.Millisecond
)

// deploy starts the service, and restarts it whenever it exits. settings are pairs of a variable and its value, which is removed if
// it is empty.
func (v *service) deploy(settings ...string) {
	for i := 0; i < len(settings); i += 2 {
		v.settings[settings[i]] = settings[i+1]
	}
	maps.DeleteFunc(v.settings, func(_, value string) bool { return value == "" })
	env := append(os.Environ(), v.env...)
	for name, value := range v.settings {
		env = append(env, name+"="+value)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	var last os.Signal
	running.Go(func() {
		for ctx.Err() == nil {
			cmd := exec.CommandContext(ctx, v.command[0], v.command[1:]...)
			cmd.Env, cmd.WaitDelay, cmd.Cancel = env, 15*time.Second, func() error { return cmd.Process.Signal(last) }
			v.runOnce(cmd)
			select {
			case <-ctx.Done():
			case <-time.After(restartDelay):
			}
		}
	})
	v.halt = func(with os.Signal) { last = with; cancel(); running.Wait() }
}

// redeploy stops the service normally, and deploys it with other settings.
func (v *service) redeploy(settings ...string) {
	v.halt(syscall.SIGTERM)
	v.deploy(settings...)
}

func (v *service) runOnce(cmd *exec.Cmd) {
	jvm.DieWithParent(cmd)
	output, err := cmd.StdoutPipe()
	cmd.Stderr = cmd.Stdout
	if !assert.NoError(v.t, err) || cmd.Start() != nil {
		return
	}
	v.mu.Lock()
	v.process = cmd.Process
	v.mu.Unlock()
	v.collect(output)
	_ = cmd.Wait() // most faults make a service fail
}

func (v *service) awaitLine(text string) {
	await.Until(v.t, v.group+" logs "+text, func() error {
		v.mu.Lock()
		defer v.mu.Unlock()
		if !bytes.Contains(v.log.Bytes(), []byte(text)) {
			return errors.New("no such line")
		}
		return nil
	})
}

// collect adds lines to the log, each after the time of its arrival, as kubectl logs --timestamps prints it.
func (v *service) collect(output io.Reader) {
	lines := bufio.NewScanner(output)
	lines.Buffer(nil, 1<<20)
	for count := 0; lines.Scan(); count++ {
		if count > maxBurst {
			time.Sleep(linePause)
		}
		v.mu.Lock()
		fmt.Fprintln(&v.log, time.Now().UTC().Format("2006-01-02T15:04:05.000Z"), lines.Text())
		v.mu.Unlock()
	}
}

// dumpThreads takes a thread dump of the running process.
func (v *service) dumpThreads() {
	v.mu.Lock()
	process := v.process
	v.mu.Unlock()
	if v.dumper == nil {
		v.must(process.Signal(syscall.SIGUSR1))
		return
	}
	var err error
	v.dump, err = exec.Command(v.dumper[0], append(v.dumper[1:], fmt.Sprint(process.Pid))...).Output()
	v.must(err)
}

// save adds the log and the dump to the recording, without the paths of this machine.
func (v *service) save() {
	cache, err := jvm.CacheDir()
	v.must(err)
	here, err := os.Getwd()
	v.must(err)
	python, err := exec.Command("python3", "-c", "import sys; print(sys.base_prefix, end='')").Output()
	v.must(err)
	paths := strings.NewReplacer(cache, "/opt", here+"/members/services", "/app", here, "/app", string(python)+"/", "/usr/",
		filepath.Dir(v.t.TempDir()), "/data")
	v.mu.Lock()
	defer v.mu.Unlock()
	name := filepath.Join(v.clientLogs, v.run.Scenario+v.suffix)
	v.must(os.WriteFile(name+".log", []byte(paths.Replace(v.log.String())), 0o644))
	if v.dump != nil {
		v.must(os.WriteFile(name+".dump", []byte(paths.Replace(string(v.dump))), 0o644))
	}
}
