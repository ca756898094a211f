package command

import (
	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/text/display"
)

// commands returns all commands except cobra's built-in ones.
func commands(out *display.Output) []*cobra.Command {
	all := []*cobra.Command{
		runCommand(out),
		configCommand(out),
		notifyCommand(out),
		demoCommand(out),
		targetCommand(out),
		uiCommand(out),
		statusCommand(out),
		acrossTargets(out, withGroupFlag(groupsCommand(out))),
		topicsCommand(out),
		brokersCommand(out),
		acrossTargets(out, withGroupFlag(explainCommand(out))),
		withGroupFlag(evidenceCommand(out)),
		acrossTargets(out, withGroupFlag(incidentsCommand(out))),
		historyCommand(out),
		withGroupFlag(reportCommand(out)),
		withGroupFlag(adviseCommand(out)),
		withFlagAlias(whatifCommand(out), "reassignment-json-file", "reassign"),
		risksCommand(out),
		verifyCommand(out),
		mcpCommand(out),
		dumpCommand(out),
		diffCommand(out),
		checkCommand(out),
		renderCommand(out),
	}
	return append(append(all, kubernetesCommands(out)...), versionCommand(out))
}
