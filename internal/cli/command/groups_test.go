package command

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/test/harness/recorded"
)

func TestGroupsOrder(t *testing.T) {
	groups := "groups --server " + recorded.Serve(t, recorded.SixGroups) + " "
	for flags, want := range map[string]string{
		"":                `^GROUP +HEALTH +LAG +PROBLEM +TYPE +STATE +MEMBERS\nmailer +critical +\w+ +stalled .*\narchive .*\nreports +healthy `,
		"--sort name":     `^GROUP.*\narchive .*\nfulfilment `,
		"--verdict stale": `^GROUP.* VERDICT\nmailer .* stale\n`,
		"--kind stalled":  `^GROUP.*\nmailer .*\n$`,
	} {
		assert.Regexp(t, want, runLine(groups+flags).stdout, flags)
	}
	for flags, want := range map[string]string{"": "archive", "--sort severity": "mailer", "--sort lag": "mailer"} {
		assert.Equal(t, want, runJSON[answer.Groups](t, groups+flags).Groups[0].Group, flags)
	}
}
