// Command first measures how long a new user needs to get from a clean Debian system with only Go to the first
// explained rebalance, with the Debian package. It prints each command and its duration. Kafka is already running when
// the clock starts. It requires root, Java and access to Debian's packages for debootstrap.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/kraftside/kraftside/test/harness/realkafka"
)

func main() {
	if err := measure(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, "first:", err)
		os.Exit(1)
	}
}

func measure(ctx context.Context) (err error) {
	dir, err := os.MkdirTemp("", "kraftside-first-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	cluster, err := realkafka.Run(filepath.Join(dir, "kafka"), realkafka.Config{Controllers: 1, Brokers: 1})
	if err != nil {
		return err
	}
	defer cluster.Close()
	if err := kafkaTools(ctx, dir, cluster.Version()); err != nil {
		return err
	}
	root, err := newRoot(ctx, filepath.Join(dir, "debian"), cluster.LogDir(1))
	if err != nil {
		return err
	}
	return errors.Join(timeCommands(ctx, root, commands(cluster.Bootstrap()[0]), filepath.Join(dir, "tools")), root.close())
}

// timeCommands runs the commands in order, and prints their durations.
func timeCommands(ctx context.Context, r *root, all []command, tools string) error {
	begin := time.Now()
	said := ""
	for _, typed := range all {
		at := time.Now()
		out, err := r.run(ctx, typed, tools)
		if err != nil {
			return fmt.Errorf("%s: %w\n%s", typed.line, err, out)
		}
		fmt.Printf("%6.1f s  %s\n", time.Since(at).Seconds(), typed.line)
		said = string(out)
	}
	first, _, _ := strings.Cut(said, "\n")
	fmt.Printf("%6.1f min in all, and then it says: %s\n", time.Since(begin).Minutes(), first)
	if !strings.Contains(first, "joined") {
		return fmt.Errorf("the output does not report that a consumer joined:\n%s", said)
	}
	return nil
}
