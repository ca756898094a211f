package command

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/text/display"
)

// TestRunbookCommands checks that the command lines in runbooks and alerts use valid commands, flags and arguments.
func TestRunbookCommands(t *testing.T) {
	files, err := filepath.Glob("../../../docs/runbooks/*.md")
	require.NoError(t, err)
	command := regexp.MustCompile("(?m)^ {4,}(kraftside .+)$|`(kraftside [^`]+)`|Run: (kraftside [^\"\n]+)")
	group := regexp.MustCompile(`{{ \$labels.group [^}]*}}`)
	for _, file := range append(files, "../../../charts/kraftside/files/rules.yaml") {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		found := command.FindAllStringSubmatch(group.ReplaceAllString(string(text), "GROUP"), -1)
		if name := filepath.Base(file); name != "KraftsideMetadataTailStopped.md" { // it uses curl instead
			require.NotEmpty(t, found, name)
		}
		for _, match := range found {
			line := strings.Join(match[1:], "")
			words := strings.Fields(strings.ReplaceAll(line, " N", " 1"))
			require.NoError(t, parse(words[1:]), "%s: %s", file, line)
		}
	}
}

// parse parses a command line as execute does, without running it.
func parse(words []string) error {
	c, rest, err := newRoot(&display.Output{}).Find(words)
	if err != nil {
		return err
	}
	if err := c.ParseFlags(rest); err != nil {
		return err
	}
	if err := c.ValidateArgs(c.Flags().Args()); err != nil {
		return err
	}
	return c.ValidateFlagGroups()
}
