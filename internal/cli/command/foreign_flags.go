package command

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/config"
)

// This file maps the flags of Kafka's scripts, kcat, kafkactl, rpk and kubectl, and client properties, to kraftside's flags.

// flagHints lists what to do instead of a flag. The first entry that applies to the command is used.
var flagHints = []struct {
	typed string // flag names, separated by spaces, and with hyphens for dots and underscores
	// needs is a flag or a command name, without which the hint does not apply. It is empty if the hint always applies.
	needs string
	hint  string
}{
	{"b brokers broker-list bootstrap bootstrap-server bootstrap-servers metadata-broker-list kafka-bootstrap kafka zookeeper " +
		"host hosts", "--bootstrap-server", "use --bootstrap-server HOST:PORT with the address of a broker"},
	{"F config config-file consumer-config producer-config admin-config client-config command-config kafka-command-config " +
		"properties", "--command-config", "use --command-config FILE for client properties"},
	{"X property command-property consumer-property security-protocol user username password mechanism", "--command-config", inPropertiesFile},
	{"context profile cluster", "--target", "use --target NAME for a cluster that is saved with kraftside target add"},
	{"g G group-id consumer-group groups", "--group", "use --group GROUP"},
	{"t topics", "--topic", "use --topic TOPIC"},
	{"t topic", "topics", "specify the topic as an argument: kraftside topics TOPIC"},
	{"broker-id node-id node", "--broker", "use --broker ID"},
	{"broker", "--bootstrap-server", "for an address, use --bootstrap-server; to diagnose a broker, run kraftside explain --broker ID"},
	{"n namespace", "--target", "save a Kubernetes cluster with kraftside target add --namespace, and use --target NAME"},
	{"tail", "--since", "use --since TIME"},
	{"no-headers exclude-internal", "--server", "use -o json to process the output"},
	{"J json yaml format", "", "use -o json or -o yaml"},
	{"v verbose members offsets", "--server", "use -o wide for details"},
	{"L A list describe all all-groups", "groups", "omit it: kraftside groups lists all groups, and kraftside groups GROUP describes one"},
	{"L A list describe all all-topics", "topics", "omit it: kraftside topics lists all topics, and kraftside topics TOPIC describes one"},
	{"describe", "--server", "omit it"},
	{"A all-groups", "--all", "use --all"},
	{"l selector", "--label", "use --label NAME=VALUE"},
	{"regex r filter", "--match", "use --match REGEX"},
	{"sort-by", "--sort", "use --sort ORDER"},
	{"f follow", "--watch", "use --watch"},
	{"w watch", "--follow", "use --follow"},
	{"w watch f follow", "groups", "use kraftside status --watch, or kraftside explain GROUP --watch"},
	{"from start since-time from-beginning from-datetime by-duration", "--since", "use --since TIME"},
	{"to end to-datetime", "--until", "use --until TIME"},
	{"request-timeout timeout-ms", "--timeout", "use --timeout DURATION"},
	{"files", "dump", "specify the files as arguments"},
	{"cluster-metadata-decoder offsets-decoder print-data-log deep-iteration", "dump", "omit it: dump recognizes and decodes each log"},
	{"under-replicated-partitions unavailable-partitions under-min-isr-partitions at-min-isr-partitions", "",
		"for partitions with replication problems, run kraftside explain --cluster"},
	{"v V", "kraftside", "use --version"},
	{"C P", "", toReadLogs},
}

const inPropertiesFile = "put client properties such as security.protocol in a file, and use --command-config FILE"

// foreignFlagHint returns what to do instead of an unknown flag with the given name, or "".
func foreignFlagHint(c *cobra.Command, name string) string {
	if c.Flag("kafka."+name) != nil {
		return "use --kafka." + name
	}
	spelled := strings.NewReplacer(".", "-", "_", "-").Replace(name)
	for _, h := range flagHints {
		flag, isFlag := strings.CutPrefix(h.needs, "--")
		applies := h.needs == "" || h.needs == c.Name() || isFlag && c.Flag(flag) != nil
		if applies && slices.Contains(strings.Fields(h.typed), spelled) {
			return h.hint
		}
	}
	first, _, _ := strings.Cut(strings.TrimPrefix(spelled, "kafka-"), "-")
	switch {
	case slices.Contains([]string{"tls", "ssl", "sasl"}, first) && c.Flag("command-config") != nil:
		return inPropertiesFile
	case config.IsKafkaFlag(name) && c.Flag("server") != nil:
		return "pass --" + name + " to kraftside run, and specify that instance with --server"
	}
	return actionHint(first)
}

// actionHint returns the hint for a flag that would change the cluster, such as --delete or --reset-offsets, or "".
func actionHint(verb string) string {
	for _, h := range actionHints {
		if slices.Contains(strings.Fields(h.words), verb) {
			return h.hint
		}
	}
	return ""
}
