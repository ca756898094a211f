package command

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/topichash"
)

// addScheme adds --scheme, which selects the hash scheme to display.
func addScheme(c *cobra.Command) *string {
	scheme := c.Flags().String("scheme", "kafka",
		"hash `SCHEME`: kafka shows the hash that Kafka computes; kip adds the hash as described in KIP-1101")
	_ = c.RegisterFlagCompletionFunc("scheme",
		cobra.FixedCompletions([]string{"kafka", "kip"}, cobra.ShellCompDirectiveNoFileComp)) // the flag exists
	return scheme
}

// parseScheme parses the value of --scheme.
func parseScheme(c *cobra.Command, text string) (topichash.Scheme, error) {
	switch strings.ToLower(text) {
	case "kafka":
		return topichash.Kafka, nil
	case "kip":
		return topichash.KIP, nil
	}
	return 0,
		cli.Errorf(cli.BadUsage, "%s: --scheme: unknown scheme %s; expected kafka or kip", c.Name(), humanize.Name(text))
}
