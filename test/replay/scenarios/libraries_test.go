//go:build unix

package scenarios

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/kraftside/kraftside/test/harness/jvm"
)

// These client libraries are run by the programs in the members directory.
const (
	sarama      = "sarama"
	kafkaGo     = "kafka-go"
	franzGo     = "franz-go"
	kafkaJS     = "kafkajs"
	kafkaPython = "kafka-python"
	aiokafka    = "aiokafka"
)

// library starts a member that executes the commands in members/README.md. It has the library's default settings, apart
// from a long fetch wait, which saves CPU time.
func (s *reproduction) library(name, client string, settings ...string) *member {
	var cmd *exec.Cmd
	switch name {
	case sarama, kafkaGo, franzGo:
		dir := s.install("go", `go build -o "$DIR/member" .`, "go.sum", "main.go", "sarama.go", "kafkago.go", "franzgo.go")
		cmd = exec.Command(filepath.Join(dir, "member"))
	case kafkaJS:
		cmd = exec.Command("node", "members/kafkajs.js")
		cmd.Env = append(os.Environ(), "NODE_PATH="+s.installKafkaJS())
	default:
		cmd = exec.Command("python3", "members/member.py")
		cmd.Env = append(os.Environ(), "PYTHONPATH="+s.installPythonLibraries()+string(os.PathListSeparator)+s.pythonPath)
	}
	cmd.Args = append(cmd.Args, name, s.bootstrap(), s.group, client)
	m := s.startCommand(cmd, client)
	// sarama's heartbeats share a connection with its fetches, so a long wait makes its session expire.
	if name != sarama {
		m.set("fetch.max.wait.ms", "5000")
	}
	return m.set(settings...)
}

func (s *reproduction) installKafkaJS() string {
	dir := s.install("node", `cp package*.json "$DIR" && cd "$DIR" && npm ci --omit=dev --ignore-scripts --no-audit`, "package-lock.json")
	return filepath.Join(dir, "node_modules")
}

func (s *reproduction) installPythonLibraries() string {
	return s.install("python", `python3 -m pip install --target "$DIR" -r requirements.txt`, "requirements.txt")
}

// install returns a cache directory. If the inputs have changed, it first runs script, which must fill $DIR. The script
// and the inputs are relative to the members directory.
func (s *reproduction) install(name, script string, inputs ...string) string {
	key := []byte(script)
	for _, input := range inputs {
		content, err := os.ReadFile(filepath.Join("members", input))
		s.must(err)
		key = append(key, content...)
	}
	dir, err := jvm.Cached("members-"+name+"-"+jvm.Digest(key), func(dir string) error {
		cmd := exec.CommandContext(s.t.Context(), "sh", "-c", script)
		cmd.Dir, cmd.Env = "members", append(os.Environ(), "DIR="+dir)
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("%s: %w: %s", script, err, out)
		}
		return nil
	})
	s.must(err)
	return dir
}
