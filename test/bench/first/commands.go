package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/kraftside/kraftside/test/harness/jvm"
)

// command is a command line that a user would type during installation.
type command struct {
	line string
	// instead, if set, runs in place of line, because the chroot has no systemd.
	instead string
	stays   bool // runs in the background until the chroot is closed
	kafka   bool // one of Kafka's tools, which run on the host
}

// commands returns the commands that install the package as docs/install.md describes, and explain a first rebalance.
func commands(broker string) []command {
	install := []command{
		{line: "git clone /source kraftside"},
		{line: "make -C kraftside dist"},
		{line: "apt-get install -y ./kraftside/bin/dist/kraftside_*.deb"},
		{line: fmt.Sprintf("sed -i 's/localhost:9092/%s/' /etc/kraftside/kraftside.yaml", broker)},
		{
			line:    "systemctl enable --now kraftside",
			instead: "env KRAFTSIDE_STORE_DIR=/var/lib/kraftside/store kraftside run --follow-config --config=/etc/kraftside/kraftside.yaml",
			stays:   true,
		},
	}
	return append(install, rebalance(broker, "first")...)
}

// rebalance returns commands that join two consumers to a group and explain its rebalance.
func rebalance(broker, name string) []command {
	consumer := command{
		line:  fmt.Sprintf("kafka-console-consumer.sh --bootstrap-server %s --topic %s --group %[2]s --consumer-property group.protocol=consumer &", broker, name),
		kafka: true, stays: true,
	}
	return []command{
		{line: fmt.Sprintf("kafka-topics.sh --bootstrap-server %s --create --topic %s --partitions 4", broker, name), kafka: true},
		consumer,
		{line: "sleep 10"},
		consumer,
		{line: "sleep 10"},
		{line: "kraftside explain " + name},
	}
}

// kafkaTools writes stand-ins for Kafka's shell scripts, which the Maven artifacts do not include.
func kafkaTools(ctx context.Context, dir, version string) error {
	classes, err := jvm.ClassPath(ctx, version)
	if err != nil {
		return err
	}
	tools := filepath.Join(dir, "tools")
	if err := os.Mkdir(tools, 0o755); err != nil {
		return err
	}
	for name, class := range map[string]string{"kafka-topics.sh": "TopicCommand", "kafka-console-consumer.sh": "consumer.ConsoleConsumer"} {
		script := strings.Join([]string{"#!/bin/sh", "exec java -cp '" + classes + "' org.apache.kafka.tools." + class + ` "$@"`, ""}, "\n")
		if err := os.WriteFile(filepath.Join(tools, name), []byte(script), 0o755); err != nil {
			return err
		}
	}
	return nil
}
