package command

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/cli"
)

// This file maps the commands of Kafka's scripts, kcat, kafkactl, rpk and kubectl to kraftside's. They are hints, not aliases,
// because the output differs.

// wordHint is the hint for some words of other tools.
type wordHint struct {
	words string // separated by spaces, and in the singular
	hint  string
}

const (
	readOnly     = "kraftside never writes to Kafka"
	toListGroups = "to list the groups with their lag, run kraftside groups; to diagnose one, run kraftside explain GROUP"
	toListTopics = "to list the topics, run kraftside topics; to describe one, run kraftside topics TOPIC"
	toPredict    = readOnly + "; to predict the impact of a change, run kraftside whatif"
	toReadLogs   = "kraftside neither consumes nor produces a topic's messages; to see its traffic, run kraftside topics TOPIC"
)

// actionHints covers the verbs that decide the hint whatever their object is.
var actionHints = []wordHint{
	{"create delete alter apply edit patch scale add remove rm set update reassign reassignment elect election decommission " +
		"unregister execute", toPredict},
	{"restart rollout roll drain maintenance", readOnly + "; to check a restart first, run kraftside whatif --restart-broker BROKER"},
	{"reset seek", readOnly + "; check a reset with kraftside whatif --reset-offsets, and then run it with kafka-consumer-groups.sh"},
	{"consume produce producer console cat", toReadLogs},
}

// objectHints covers the things that other tools show.
var objectHints = []wordHint{
	{"group consumer consumergroup cg lag offset member", toListGroups},
	{"topic partition", toListTopics},
	{"broker node cluster metadata quorum controller feature health info api-version overview isr urp replica",
		"for the cluster's health, run kraftside status or kraftside brokers; to diagnose a broker, run kraftside explain --broker ID"},
	{"dir logdir log-dir kafka-log-dir kafka-log-dirs.sh disk storage", "to diagnose a broker and its disks, run kraftside explain --broker ID"},
	{"acl config quota user", "kraftside shows how ACLs, configs, quotas and credentials changed; run kraftside history"},
	{"event log timeline change audit tail", "for a timeline of changes, rebalances and incidents, run kraftside history"},
	{"rebalance", "to explain recent rebalances, run kraftside explain --all"},
	{"alert problem finding outage", "to list ongoing and past problems, run kraftside incidents"},
	{"transaction txn", "kraftside explain GROUP reports an open transaction that blocks the group"},
	{"connect connector stream", "a connector or a Kafka Streams application is diagnosed as its group; run kraftside groups"},
	{"pod deployment", "to diagnose a group together with its pods, run kraftside explain GROUP --pods"},
	{"context ctx profile use-context login", "to save a cluster under a name or list the saved clusters, run kraftside target"},
	{"metric exporter", "kraftside run exports metrics; see kraftside help metrics"},
}

// verbHints covers the verbs whose object is absent or unknown.
var verbHints = []wordHint{
	{"describe get list ls show inspect", "run kraftside groups [GROUP], kraftside topics [TOPIC], or kraftside status for the cluster"},
	{"diagnose debug doctor why analyze troubleshoot", "run kraftside status, or kraftside explain GROUP for one group"},
	{"top watch monitor", "for a live view, run kraftside status --watch or kraftside groups --sort lag"},
	{"serve server start agent daemon", "to start an instance, run kraftside run"},
	{"web dashboard port-forward proxy", "to open the web UI, run kraftside ui"},
	{"plan simulate predict dry-run", toPredict},
	{"init install setup", "to get started, run kraftside help getting-started"},
	{"man doc manual", "to list the topics of the manual, run kraftside help manual"},
}

// foreignHint returns the hint for the words of another tool's command line, or "".
func foreignHint(words []string) string {
	for _, hints := range [][]wordHint{actionHints, objectHints, verbHints} {
		for _, word := range words {
			word = strings.ToLower(word)
			for _, h := range hints {
				known := strings.Fields(h.words)
				if slices.Contains(known, word) || slices.Contains(known, strings.TrimSuffix(word, "s")) {
					return h.hint
				}
			}
		}
	}
	return ""
}

// commandWords returns the words of a command and its subcommand, as in kafka-consumer-groups.sh or describe topic/orders.
// Later arguments are names.
func commandWords(args []string) (words []string) {
	for _, arg := range args[:min(len(args), 2)] {
		words = append(words, arg)
		words = append(words, strings.FieldsFunc(arg, func(r rune) bool { return strings.ContainsRune("-_./", r) })...)
	}
	return words
}

// commandHint returns the hint to append to the error about an unknown command, which is args[0].
func commandHint(root *cobra.Command, args []string) string {
	name := strings.ToLower(args[0])
	if root.HasParent() {
		return cmp.Or(cli.DidYouMean(name, commandNames(root)), "; see "+root.CommandPath()+" --help")
	}
	if strings.Contains(name, "dump-log") || strings.Contains(name, "metadata-shell") {
		return "; to decode log files, run kraftside dump FILE"
	}
	misspelled := cli.DidYouMean(name, commandNames(root))
	if hint := foreignHint(commandWords(args)); hint != "" && (misspelled == "" || foreignHint(args[:1]) != "") {
		return "; " + hint
	}
	if misspelled != "" {
		return misspelled
	}
	return "; run kraftside help for a list, or kraftside explain GROUP to diagnose a group"
}

// withSubcommandHint adds a hint to the error of a command line such as "groups list" or "explain broker 2", whose first argument
// was taken for a name.
func withSubcommandHint(c *cobra.Command, err error) error {
	if err == nil || !slices.Contains([]string{"groups", "topics", "explain", "status"}, c.Name()) {
		return err
	}
	args, code := c.Flags().Args(), cli.ExitCode(err)
	isMisread := code == cli.NotFound || code == cli.BadUsage && (len(args) > 1 || c.Name() == "status")
	if len(args) == 0 || !isMisread || foreignHint(args[:1]) == "" {
		return err
	}
	hint := foreignHint([]string{c.Name(), args[0]})
	return errors.Join(err, cli.Errorf(code, "%s has no subcommands; %s", c.Name(), hint))
}
