//go:build !beside

package command

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/cmd/internal/answer"
	"github.com/kraftside/kraftside/cmd/internal/check"
	"github.com/kraftside/kraftside/cmd/internal/imagediff"
	kube "github.com/kraftside/kraftside/cmd/internal/kubernetes"
	"github.com/kraftside/kraftside/cmd/internal/snippet"
	"github.com/kraftside/kraftside/demo"
	"github.com/kraftside/kraftside/internal/output/display"
	"github.com/kraftside/kraftside/internal/process/config"
	"github.com/kraftside/kraftside/test/surface"
	"github.com/kraftside/kraftside/web/api"
)

// calls lists command lines to run against the recorded cluster, whose logs are in the current directory. They are
// grouped by the type of their JSON output, where nil stands for Kafka records.
var calls = []struct {
	command string
	prints  any
	lines   []string
}{
	{"status", answer.Status{}, []string{"status FILES -o json", "status --metadata-dir nowhere",
		"status FILES --server http://127.0.0.1:9464"}},
	{"groups", answer.Groups{}, []string{
		"groups FILES -o json", "groups FILES --type share --verdict match --state Stable --match ^f -o json",
		"groups FILES mailer -o json",
		"groups FILES --sort lag -o json", "groups FILES nobody", "groups FILES --verdict good",
		"groups --metadata-dir .", "groups --metadata-dir . --offsets-dir __consumer_offsets-1 -o json",
	}},
	{"topics", answer.Topics{},
		[]string{"topics FILES -o json", "topics FILES orders --scheme kip -o json", "topics FILES nothing"}},
	{"explain", answer.Explanation{}, []string{
		"explain FILES payments -o json", "explain FILES payments --last 1 -o json",
		"explain FILES archive --epoch 3 -o json", "explain FILES loyalty --since 24h -o json",
		"explain FILES reports -o json", "explain FILES nobody", "explain FILES",
		"explain FILES mailer --last 1 --epoch 2",
	}},
	{"explain --all", answer.ByCause{},
		[]string{"explain FILES --all -o json", "explain FILES --all --since 2026-11-29T22:48:57Z -o json"}},
	{"incidents", answer.IncidentList{}, []string{
		"incidents FILES -o json", "incidents FILES mailer --since 24h -o json", "incidents FILES nobody", "incidents FILES a b",
	}},
	{"report", api.Report{}, []string{"report FILES -o json"}},
	{"history", answer.History{}, []string{
		"history FILES -o json", "history FILES --group mailer -o json",
		"history FILES --topic returns --since 24h -o json", "history FILES --group nobody",
	}},
	{"advise", answer.Advice{}, []string{"advise FILES -o json", "advise FILES mailer --since 24h -o json",
		"advise FILES nobody", "advise FILES mailer reports"}},
	{"whatif", answer.Whatif{}, []string{
		"whatif FILES --add-partitions orders=9 --create-topic late=2 --delete-topic returns -o json",
		"whatif FILES --rack 2=rack-7 --restart-broker 3 -o json",
		"whatif FILES --unregister-broker 3 -o json", "whatif FILES --move-coordinator 1=3 -o json",
		"whatif FILES --reassign plan.json -o json",
		"whatif FILES --create-topic late=2 -o json", "whatif FILES --delete-topic nothing",
		"whatif FILES --upgrade-from 4.0", "whatif FILES",
	}},
	{"verify", answer.Verify{}, []string{"verify FILES -o json", "verify FILES --fail-on stale -o json",
		"verify FILES --fail-on drift,unknown", "verify FILES --fail-on good"}},
	{"dump", nil, []string{
		"dump __cluster_metadata-0 -o json",
		"dump __consumer_offsets-0 __consumer_offsets-1 __consumer_offsets-2 __consumer_offsets-3 -o json",
		"dump --from 10 --to 12 __cluster_metadata-0 -o json", "dump nowhere", "dump damaged",
	}},
	{"diff", imagediff.Report{}, []string{
		"diff __cluster_metadata-0@50 __cluster_metadata-0 -o json",
		"diff __cluster_metadata-0@50 __cluster_metadata-0 --exit-code",
		"diff __cluster_metadata-0 __cluster_metadata-0 --exit-code",
		"diff __cluster_metadata-0@99999 __cluster_metadata-0", "diff __cluster_metadata-0",
	}},
	{"check", check.Report{}, []string{"check . -o json", "check __cluster_metadata-0 __consumer_offsets-1 -o json",
		"check damaged -o json", "check nowhere"}},
	{"render", snippet.Snippet{}, []string{
		"render --flavour cfk --cluster prod -n kafka --release ks -o json",
		"render --flavour custom --set custom.labels.app=kafka", "render --flavour strimzi",
		"render --set nothing=1",
		"render --flavour cfk --cluster prod --set image.repository=r -o json", "render -f nowhere",
	}},
	{"demo", demo.Summary{}, []string{"demo --once -o json", "demo --speed -1"}},
	{"version", version{}, []string{"version -o json", "version now", "--version -o json"}},
	{"config check", checkedConfig{}, []string{
		"config check plan.json", "config check --metadata.controllers c:9093 --kafka.bootstrap b:9092 -o json",
		"config check nowhere", "config", "config chek",
	}},
	{"notify test", sentSamples{}, []string{"notify test", "notify", "notify test --notify.webhook.url-file nowhere -o json"}},
	{"preflight", kube.Preflight{},
		[]string{"preflight --flavour none", "preflight --flavour custom", "preflight --kubeconfig nowhere"}},
	{"upgrade-in-place", kube.Upgrade{}, []string{"upgrade-in-place"}},
	{"others", nil, []string{
		"run --config nowhere", "run --log.level loud", "completion bash", "completion zsh", "completion fish",
		"completion powershell", "completion csh",
		"help groups", "help nothing", "help xyzzy", "--help", "nothing", "groups --nothing", "groups -o xml",
		"status FILES --utc -o yaml", "status FILES -o wide",
	}},
}

// TestSurfaceCommands records the commands and their flags, then runs them to record their exit codes and JSON fields.
func TestSurfaceCommands(t *testing.T) {
	all := make(surface.Promises)
	t.Setenv(config.ClientVariables["server"], "http://127.0.0.1:0") // a cluster's names are not part of the API
	root := newRoot(new(display.Output))
	completeFlags(root)
	addCommand(all, root)
	t.Chdir(surface.Recording(t))
	metadata, err := os.ReadFile("__cluster_metadata-0/00000000000000000000.log")
	require.NoError(t, err)
	metadata[len(metadata)/2] ^= 1
	require.NoError(t, os.Mkdir("damaged", 0o755))
	require.NoError(t, os.WriteFile("damaged/00000000000000000000.log", metadata, 0o600))
	require.NoError(t, os.WriteFile("plan.json",
		[]byte(`{"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[2]}]}`), 0o600))
	for _, c := range calls {
		var printed [][]byte
		for _, line := range c.lines {
			o := runLine(strings.ReplaceAll(line, "FILES", "--metadata-dir . --offsets-dir ."))
			all.Add("call "+line, fmt.Sprint("exit code ", o.code))
			if strings.HasSuffix(line, "-o json") {
				for in := json.NewDecoder(strings.NewReader(o.stdout)); in.More(); {
					var one json.RawMessage // dump prints one for each record
					require.NoError(t, in.Decode(&one), line)
					printed = append(printed, one)
				}
			}
		}
		all.AddJSON(t, c.command+" -o json", reflect.TypeOf(c.prints), printed...)
	}
	surface.Check(t, "commands", all)
}

// addCommand adds c and all its subcommands, including hidden ones, to the compatibility promises in all.
func addCommand(all surface.Promises, c *cobra.Command) {
	name := c.CommandPath()
	all.Add(name)
	for _, alias := range c.Aliases {
		all.Add(name, "also called "+alias)
	}
	settings := pflag.NewFlagSet("", pflag.ContinueOnError)
	if c.Name() == "run" || c.CommandPath() == "kraftside config check" || c.CommandPath() == "kraftside notify test" {
		config.NewLoader(settings) // settings have their own surface test
	}
	add := func(f *pflag.Flag) {
		if settings.Lookup(f.Name) == nil {
			addFlag(all, name+" --"+f.Name, c, f)
		}
	}
	c.LocalFlags().VisitAll(add)
	c.InheritedFlags().VisitAll(add)
	for _, sub := range c.Commands() {
		addCommand(all, sub)
	}
}

func addFlag(all surface.Promises, name string, c *cobra.Command, f *pflag.Flag) {
	all.Add(name, "default "+cmp.Or(f.DefValue, "nothing"))
	if _, ours := f.Value.(duration); ours || f.Value.Type() == "string" || strings.HasPrefix(fmt.Sprintf("%T", f.Value), "*pflag.") {
		all.Add(name, f.Value.Type()) // for other types, this is only a help placeholder
	}
	if f.Shorthand != "" {
		all.Add(name, "also -"+f.Shorthand)
	}
	if f.NoOptDefVal != "" {
		all.Add(name, "alone means "+f.NoOptDefVal)
	}
	if f.Annotations[cobra.BashCompOneRequiredFlag] == nil {
		all.Add(name, "may be left out")
	}
	if complete, ok := c.GetFlagCompletionFunc(f.Name); ok {
		words, _ := complete(c, nil, "")
		for _, word := range words {
			all.Add(name, "completes "+word)
		}
	}
}
