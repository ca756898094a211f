package command

import (
	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/web/api"
)

func brokersCommand(out *display.Output) *cobra.Command {
	var s source
	c := &cobra.Command{
		Use:   "brokers",
		Short: "List brokers with their leaders, replicas, data and disks",
		Long: `brokers lists each broker's rack, leaders and replicas, the size of those replicas, and its fullest disk.

` + sourceHelp,
		Example: `  kraftside brokers`,
		Args:    takes(0, 0, "expected no arguments; to diagnose a broker, run kraftside explain --broker ID"),
		RunE: func(c *cobra.Command, _ []string) error {
			a, err := s.open(out)
			if err != nil {
				return err
			}
			list, err := a.Brokers(c.Context())
			if err != nil {
				return a.failed(err)
			}
			shown := &answer.Brokers{Brokers: list.Brokers, Scope: a.scope(&api.Completeness{NotCurrent: list.NotCurrent})}
			return a.print(out, shown, shown.Text)
		},
	}
	s.addFlags(c)
	return c
}
