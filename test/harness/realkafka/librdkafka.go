//go:build unix

package realkafka

import (
	"context"
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/kraftside/kraftside/test/harness/jvm"
)

// Librdkafka returns a PYTHONPATH directory that contains librdkafka and its Python binding, downloading them on first
// use.
func Librdkafka(ctx context.Context) (string, error) {
	const version = "2.16.2"
	python, err := exec.CommandContext(ctx, "python3", "--version").CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("python3: %w: %s", err, python)
	}
	name := "confluent-kafka-" + version + "-" + strings.TrimSpace(strings.TrimPrefix(string(python), "Python "))
	return jvm.Cached(name, func(dir string) error {
		pip := exec.CommandContext(ctx, "python3", "-m", "pip", "install", "--quiet", "--target", dir, "confluent-kafka=="+version)
		if out, err := pip.CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
}

//go:embed librdkafka.py
var librdkafkaMember []byte

// StartLibrdkafka starts a librdkafka group member that executes the commands documented in librdkafka.py. The client
// ID must be unique in the cluster. The member is killed when the cluster is closed.
func (c *Cluster) StartLibrdkafka(ctx context.Context, group, clientID string) (*jvm.Process, error) {
	packages, err := Librdkafka(ctx)
	if err != nil {
		return nil, err
	}
	// Each member has its own copy, because rewriting a shared file could truncate it while another member is starting.
	program := filepath.Join(c.dir, "librdkafka-"+randomID()+".py")
	if err := os.WriteFile(program, librdkafkaMember, 0o600); err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, "python3", program, strings.Join(c.Bootstrap(), ","), group, clientID)
	cmd.Env = append(os.Environ(), "PYTHONPATH="+packages)
	jvm.DieWithParent(cmd)
	p, err := jvm.Converse(cmd, clientID, c.MemberLog(clientID))
	if err == nil {
		c.members = append(c.members, p)
	}
	return p, err
}
