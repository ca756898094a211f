package command

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/logs/applog"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// This file explains a group from its application's log alone, and takes an omitted group from that log.

// isGiven reports whether a flag or an environment variable says where the cluster is, or how to connect to it.
func (s *source) isGiven() bool {
	for flag, variable := range config.ClientVariables {
		if s.command.Flags().Changed(flag) || os.Getenv(variable) != "" {
			return true
		}
	}
	return s.isFiles() || len(s.oneShot.bootstrap) > 0
}

// hasOnlyLog reports whether the user has passed a log, asks for nothing that needs a cluster, and has no cluster to query.
func (f *explainFlags) hasOnlyLog(c *cobra.Command, s *source, a *openSource) bool {
	needsCluster := f.selects || f.isPast() || f.pods.isOn || len(f.brokerLog.paths) > 0
	if len(f.clientLog.paths) == 0 || needsCluster || s.isGiven() {
		return false
	}
	// A sidecar that accepts the connection is a source, whatever it responds.
	_, err := a.Coverage(c.Context(), "")
	var failed *net.OpError
	return errors.As(err, &failed) && failed.Op == "dial"
}

// explainLog prints the answer from the log alone. args is empty, or starts with the group.
func (f *explainFlags) explainLog(out *display.Output, a *openSource, args []string) error {
	group := ""
	if len(args) > 0 && isSibling(args[0], f.clientLog.paths[0]) {
		f.clientLog.paths = append(f.clientLog.paths, args[0])
	} else if len(args) > 0 {
		group = args[0]
	}
	logs, err := f.readLogs(out, a, applog.NewSubjectAlone(group, out.Now()), nil)
	if err != nil {
		return err
	}
	e := answer.NewLogOnly(group, logs, defaultServer, a.clock(out), f.clientLog.quotes)
	e.AddUnreadLogs(e.Answer, a.unreadLogs)
	return a.print(out, e, e.Text)
}

// isSibling reports whether an argument is not a group, but the second file of a pattern such as *.log.
func isSibling(arg, path string) bool {
	info, err := os.Stat(arg)
	return err == nil && info.Mode().IsRegular() && filepath.Ext(arg) != "" && filepath.Ext(arg) == filepath.Ext(path)
}

// groupInLog returns the group that the log is about. The log is read again afterward, because only the cluster's side selects its entries.
func (f *explainFlags) groupInLog(out *display.Output, a *openSource) (string, error) {
	isStream := func(path string) bool {
		info, err := os.Stat(path)
		return path == "-" || err != nil || !info.Mode().IsRegular()
	}
	if slices.ContainsFunc(f.clientLog.paths, isStream) {
		return "", cli.Errorf(cli.BadUsage, "explain: specify a group, because the log can be read only once")
	}
	// The second pass repeats any notes.
	firstPass := *a
	firstPass.notes, firstPass.unreadLogs = nil, nil
	logs, err := f.readLogs(out, &firstPass, applog.NewSubjectAlone("", a.now(out)), nil)
	if err != nil {
		return "", err
	}
	groups := answer.GroupsInLog(logs)
	if len(groups) == 0 && firstPass.unreadLogs != nil {
		return "", cli.Errorf(cli.BadUsage, "explain: %s", firstPass.unreadLogs[0])
	}
	if len(groups) == 0 {
		return "", cli.Errorf(cli.BadUsage, "explain: specify a group, or --topic for a producer's log, because the log names no group")
	}
	if len(groups) > 1 {
		return "", cli.Errorf(cli.BadUsage, "explain: specify a group, because the log names %s", humanize.Count(len(groups), "group"))
	}
	return groups[0], nil
}
