package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/kraftside/kraftside/test/jvm"
	"github.com/kraftside/kraftside/test/realkafka"
)

// way is a sequence of commands that leads from a clean system to the first explained rebalance.
type way struct {
	name  string
	typed []command
}

// command is a command line that a user would type during installation.
type command struct {
	line string
	// instead, if set, runs in place of line, because the chroot has no systemd.
	instead string
	stays   bool // runs in the background until the chroot is closed
	kafka   bool // one of Kafka's tools, which run on the host
}

// ways returns the installation paths described in docs/install.md and the README.
func ways(cluster *realkafka.Cluster) []way {
	broker, controller := cluster.Bootstrap()[0], cluster.ControllerBootstrap()[0]
	const clone = "git clone /source kraftside"
	byPackage := []command{
		{line: clone},
		{line: "make -C kraftside dist"},
		{line: "apt-get install -y ./kraftside/bin/dist/kraftside_*.deb"},
		{line: fmt.Sprintf("sed -i 's/localhost:9092/%s/' /etc/kraftside/kraftside.yaml", broker)},
		{
			line:    "systemctl enable --now kraftside",
			instead: "env KRAFTSIDE_STORE_DIR=/var/lib/kraftside/store kraftside run --follow-config --config=/etc/kraftside/kraftside.yaml",
			stays:   true,
		},
	}
	byGo := []command{
		{line: clone},
		{line: "go install -C kraftside ./cmd/kraftside"},
		{line: fmt.Sprintf("kraftside run --kafka.bootstrap %s --metadata.controllers %s --store.dir /tmp/kraftside &", broker, controller), stays: true},
	}
	return []way{
		{"package", append(byPackage, rebalance(broker, "first")...)},
		{"go-install", append(byGo, rebalance(broker, "second")...)},
	}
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
