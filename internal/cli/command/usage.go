package command

import (
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/text/display"
)

// This file decides what help lists, and in which order. Names that the binary lacks are skipped.

// task is a section of the root command's help.
type task struct {
	title    string
	commands []string
}

// tasks lists every command, starting with the ones that a user needs first.
var tasks = []task{
	{"Find out what is wrong", []string{"explain", "status", "evidence", "groups", "incidents", "ui"}},
	{"Look back", []string{"history", "report", "advise"}},
	{"Plan and check a change", []string{"risks", "whatif", "verify", "topics", "brokers"}},
	{"Set up", []string{"demo", "run", "target", "config", "notify", "mcp"}},
	{"Deploy on Kubernetes", []string{"preflight", "render", "upgrade-in-place"}},
	{"Inspect Kafka's log files", []string{"dump", "diff", "check"}},
	{"Other commands", []string{"help", "version", "completion"}},
}

// commonFlags lists the flags that a command's help shows first. A command with only a few flags needs no entry. Of the
// sidecar's settings, help shows only the ones listed here.
var commonFlags = map[string][]string{
	"explain":          {"pods", "watch", "at", "since", "last", "all"},
	"groups":           {"severity", "match", "label", "sort"},
	"whatif":           {"restart-broker", "reassign", "set-config", "add-partitions", "rack"},
	"preflight":        {"namespace", "cluster", "flavour", "pull"},
	"upgrade-in-place": {"image", "namespace", "cluster", "flavour", "dry-run"},
	"target add":       {"server", "bootstrap-server", "command-config", "namespace", "cluster"},
	"config check":     {"connect", "config", "kafka.bootstrap", "kafka.command-config"},
	"notify test":      {"config", "notify.alertmanager.url-file", "notify.webhook.url-file", "notify.webhook.format"},
	"run": {"kafka.bootstrap", "kafka.command-config", "config", "store.dir", "cluster-name", "http.listen",
		"metadata.controllers", "notify.webhook.url-file", "follow-config", "log.level"},
}

// connectionFlags select the data source of a command that has --server.
var connectionFlags = []string{
	"bootstrap-server", "command-config", "target", "all-targets", "server", "token-file", "ca-file", "cert-file",
	"key-file", "server-name", "timeout", "metadata-dir", "offsets-dir",
}

// organizeHelp makes root and its subcommands print their help in the order above, wrapped to the terminal width.
func organizeHelp(root *cobra.Command) {
	root.SetUsageFunc(func(c *cobra.Command) error {
		_, err := io.WriteString(c.OutOrStderr(), usage(c))
		return err
	})
	printHelp := root.HelpFunc()
	root.SetHelpFunc(func(c *cobra.Command, args []string) {
		c.Long = display.Wrap(c.Long)
		printHelp(c, args)
	})
}

// usage returns the part of c's help that follows its description.
func usage(c *cobra.Command) string {
	line := c.UseLine()
	if c.HasAvailableSubCommands() {
		line = c.CommandPath() + " COMMAND [flags]"
	}
	sections := []string{"Usage:\n  " + line + "\n"}
	if len(c.Aliases) > 0 {
		sections = append(sections, "Aliases:\n  "+c.NameAndAliases()+"\n")
	}
	if c.Example != "" {
		sections = append(sections, "Examples:\n"+c.Example+"\n")
	}
	return strings.Join(slices.Concat(sections, commandSections(c), flagSections(c), furtherHelp(c)), "\n")
}

func commandSections(c *cobra.Command) (sections []string) {
	available, groups := commandNames(c), tasks
	if c.HasParent() {
		groups = []task{{"Commands", available}}
	}
	for _, group := range groups {
		names := slices.DeleteFunc(slices.Clone(group.commands),
			func(name string) bool { return !slices.Contains(available, name) })
		if len(names) == 0 {
			continue
		}
		width := len("completion")
		for _, name := range names {
			width = max(width, len(name))
		}
		text := display.NewText(new(display.Output))
		for _, name := range names {
			text.Sentence(fmt.Sprintf("  %-*s  ", width, name), subcommand(c, name).Short, width+4)
		}
		sections = append(sections, group.title+":\n"+string(text.Bytes()))
	}
	return sections
}

func flagSections(c *cobra.Command) (sections []string) {
	var rest []*pflag.Flag // the flags that are in no section yet
	for _, flags := range []*pflag.FlagSet{c.LocalFlags(), c.InheritedFlags()} {
		flags.VisitAll(func(f *pflag.Flag) { rest = append(rest, f) })
	}
	take := func(names ...string) (taken []*pflag.Flag) {
		for _, name := range names {
			if i := slices.IndexFunc(rest, func(f *pflag.Flag) bool { return f.Name == name }); i >= 0 {
				taken, rest = append(taken, rest[i]), slices.Delete(rest, i, i+1)
			}
		}
		return taken
	}
	add := func(title string, flags []*pflag.Flag) {
		if list := flagList(flags); list != "" {
			sections = append(sections, title+":\n"+list)
		}
	}

	common := take(commonFlags[strings.TrimPrefix(c.CommandPath(), "kraftside ")]...)
	var connection []*pflag.Flag
	if c.Flag("server") != nil {
		connection = take(connectionFlags...)
	}
	connection = append(connection, take("kubeconfig", "context")...)
	global := take("output", "utc", "version", "help")
	if takesSettings(c) {
		settings := pflag.NewFlagSet("", pflag.ContinueOnError)
		config.NewLoader(settings)
		settings.VisitAll(func(f *pflag.Flag) { take(f.Name) })
	}
	add("Common flags", common)
	if len(common) > 0 {
		add("Other flags", rest)
	} else {
		add("Flags", rest)
	}
	add("Connection flags", connection)
	add("Global flags", global)
	return sections
}

// flagLine matches a line of pflag's usage: a flag with its placeholder, and its description.
var flagLine = regexp.MustCompile(`(?m)^( +-.*?) {3,}(.*)$`)

// flagList formats flags in two columns. Unlike in pflag's layout, a long name gets a line of its own instead of
// narrowing every description.
func flagList(flags []*pflag.Flag) string {
	const maxWidth = 34
	set := pflag.NewFlagSet("", pflag.ContinueOnError)
	set.SortFlags = false
	for _, f := range flags {
		set.AddFlag(f)
	}
	usages := strings.ReplaceAll(set.FlagUsages(), "[=true|false]", "") // a switch is used without a value
	lines, width := flagLine.FindAllStringSubmatch(usages, -1), 0
	for _, line := range lines {
		width = min(max(width, utf8.RuneCountInString(line[1])), maxWidth)
	}
	text := display.NewText(new(display.Output))
	for _, line := range lines {
		name, description := line[1], line[2]
		if utf8.RuneCountInString(name) > width {
			text.Printf("%s\n", name)
			name = ""
		}
		text.Sentence(fmt.Sprintf("%-*s  ", width, name), description, width+2)
	}
	return string(text.Bytes())
}

// takesSettings reports whether c has a flag for each of the sidecar's settings.
func takesSettings(c *cobra.Command) bool { return c.Flag("kafka.bootstrap") != nil }

// furtherHelp returns the closing section of c's help, if it has one.
func furtherHelp(c *cobra.Command) []string {
	switch {
	case !c.HasParent():
		return []string{`More help:
  kraftside help COMMAND   A command's flags and examples
  kraftside help TOPIC     A finding, a cause or an alert, such as crashLoop
  kraftside help manual    All topics of the built-in manual
  kraftside help cli       Output formats, times and exit codes
`}
	case takesSettings(c):
		return []string{"All settings but secrets are flags. To list them: kraftside help configuration\n"}
	case c.Parent() == c.Root() && manualOf(c.Root()).Has(c.Name()+".md"):
		return []string{"For the manual page of the same name: kraftside help " + c.Name() + ".md\n"}
	}
	return nil
}
