package command

import (
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/web/api"
)

func risksCommand(out *display.Output) *cobra.Command {
	var s source
	var check, save bool
	c := &cobra.Command{
		Use:   "risks",
		Short: "List what will cause an outage or a loss, with the fixes",
		Long: `risks fails each broker, disk, rack and controller in turn, in the model of whatif, and lists what breaks. It adds what
is about to run out, settings that differ between brokers, and imbalances. Each risk has its trigger, its victims and a
fix. The cluster is not modified.

` + sourceHelp,
		Example: `  kraftside risks --bootstrap-server kafka-1:9092
  kraftside risks --check`,
		Args: takes(0, 0, "expected no arguments"),
		RunE: func(c *cobra.Command, _ []string) error {
			a, err := s.open(out)
			if err != nil {
				return err
			}
			list, err := a.Risks(c.Context())
			if err == nil && save {
				err = savePlans(list.Risks)
			}
			if err != nil {
				return a.failed(err)
			}
			shown := &answer.Risks{
				Risks: list.Risks, Accepted: list.Accepted, NotChecked: list.NotChecked, Scope: a.scope(&list.Completeness), AreSaved: save,
			}
			if check {
				return a.printChecked(out, shown, shown.Text, shown.Checked())
			}
			return a.print(out, shown, shown.Text)
		},
	}
	c.Flags().BoolVar(&check, "check", false, "exit with 3 if there is a risk")
	c.Flags().BoolVar(&save, "save-plans", false, "write the reassignments of the fixes to kraftside-KIND.json in the current directory")
	s.addFlags(c)
	return c
}

func savePlans(all []api.Risk) error {
	for i := range all {
		fix := &all[i].Fix
		if fix.File == "" {
			continue
		}
		if isOurs, _ := filepath.Match("kraftside-*.json", fix.File); !isOurs || filepath.Base(fix.File) != fix.File {
			return cli.Errorf(cli.Failed, "invalid response: %.100q is not the name of a plan", fix.File)
		}
		if err := os.WriteFile(fix.File, append(fix.Reassignment, '\n'), 0o644); err != nil {
			return cli.Errorf(cli.Failed, "risks: --save-plans: %w", err)
		}
	}
	return nil
}
