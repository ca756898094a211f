package command

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/ask"
	"github.com/kraftside/kraftside/internal/cli/target"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

func targetCommand(out *display.Output) *cobra.Command {
	list := func(*cobra.Command, []string) error { return editTargets(out, nil) }
	c := &cobra.Command{
		Use:   "target",
		Short: "Manage named clusters for use with --target",
		Long: `target saves connection details for named clusters. Every command that queries instances accepts such a name
with --target. Targets are stored in kraftside/targets.yaml in your configuration directory (~/.config on Linux). The
file holds the paths of tokens and certificates, but no secrets. Adding or removing a target discards its comments.

For a Kubernetes target, each command forwards a port to a ready instance, and fails over to another if necessary. This
requires permission to list pods, get configmaps and create pods/portforward. The connection uses TLS if the target has
--ca-file, --cert-file or --server-name.

--pods-context and --pods-namespace say where explain --pods looks for the consumers.`,
		Example: `  kraftside target add prod --context eu-1 -n kafka --cluster prod
  kraftside status --target prod`,
		Args: takes(0, 0, "expected the subcommand add, list or remove"),
		RunE: list,
	}
	c.AddCommand(addTargetCommand(out), &cobra.Command{
		Use: "list", Short: "List saved targets", Example: "  kraftside target list",
		Args: takes(0, 0, "expected no arguments"), RunE: list,
	}, &cobra.Command{
		Use: "remove NAME", Short: "Remove a target", Example: "  kraftside target remove prod",
		Args: takes(1, 1, "specify one target name"), ValidArgsFunction: targetNames,
		RunE: func(_ *cobra.Command, args []string) error {
			return editTargets(out, func(f *target.File) error {
				defer delete(f.Targets, args[0])
				return f.Has(args[0])
			})
		},
	})
	return c
}

func addTargetCommand(out *display.Output) *cobra.Command {
	var t target.Target
	c := &cobra.Command{
		Use:   "add NAME",
		Short: "Add a target, replacing any with the same name",
		Example: `  kraftside target add prod --context eu-1 -n kafka --cluster prod
  kraftside target add lab --server lab-1:9464 --token-file lab.token
  kraftside target add dev --bootstrap-server dev:9092 --command-config dev.conf`,
		Args: takes(1, 1, "specify one target name"),
		RunE: func(_ *cobra.Command, args []string) error {
			if err := prepareTarget(args[0], &t); err != nil {
				return cli.Errorf(cli.BadUsage, "target add: %w", err)
			}
			return editTargets(out, func(f *target.File) error { f.Targets[args[0]] = t; return nil })
		},
	}
	f, k := c.Flags(), &t.Kubernetes
	f.SortFlags = false
	addServerFlags(f, &t, nil)
	f.StringSliceVar(&t.Bootstrap, "bootstrap-server", nil, "`HOST:PORT` of a broker, for a cluster without a running instance")
	f.StringVar(&t.CommandConfig, "command-config", "", "client properties `FILE` for that broker")
	f.StringVar(&k.Kubeconfig, "kubeconfig", "", "kubeconfig `FILE` (default: $KUBECONFIG or ~/.kube/config)")
	f.StringVar(&k.Context, "context", "",
		"`NAME` of the kubeconfig context (default: the context that is current when the target is added)")
	f.StringVarP(&k.Namespace, "namespace", "n", "", "`NAMESPACE` of the instances (default: the context's namespace)")
	f.StringVar(&k.Cluster, "cluster", "",
		"`NAME` of the Kafka cluster, as in the chart's cluster value; required if the namespace has several")
	addPodsPlace(c, &t.Pods, "pods-")
	return c
}

// prepareTarget validates t without contacting any server, and pins its file paths and Kubernetes context so that its
// meaning does not change later.
func prepareTarget(name string, t *target.Target) error {
	if err := errors.Join(t.Check(name), t.Anchor(".")); err != nil {
		return err
	}
	if len(t.Bootstrap) > 0 {
		_, err := oneShotOf(t).config()
		return err
	}
	if _, err := ask.New(clientConfig(t)); err != nil || !t.InKubernetes() {
		return err
	}
	return pinContext(&t.Kubernetes)
}

// editTargets applies edit, if it is not nil, to the targets file, and prints the resulting targets.
func editTargets(out *display.Output, edit func(*target.File) error) error {
	f, err := target.Load()
	if err == nil && edit != nil {
		if err = edit(f); err == nil {
			err = f.Save()
		}
	}
	if err != nil {
		return err
	}
	return out.Print(f, func(t *display.Text) {
		var rows [][]string
		for _, name := range f.Names() {
			rows = append(rows, []string{t.Bold(humanize.Name(name)), humanize.Escape(describeTarget(f.Targets[name]) + describePods(f.Targets[name].Pods))})
		}
		t.Printf("%s in %s\n", humanize.Count(len(rows), "target"), humanize.Escape(f.Path))
		t.Table("  ", rows)
	})
}

func describeTarget(t target.Target) string {
	if k := t.Kubernetes; t.InKubernetes() {
		return fmt.Sprintf("context %s, namespace %s, cluster %s", cmp.Or(k.Context, "-"), cmp.Or(k.Namespace, "-"),
			cmp.Or(k.Cluster, "-"))
	}
	if len(t.Bootstrap) > 0 {
		return "bootstrap server " + strings.Join(t.Bootstrap, " ")
	}
	return strings.Join(t.Servers, " ")
}

func describePods(p target.Pods) string {
	if p.Context == "" && len(p.Namespaces) == 0 {
		return ""
	}
	return fmt.Sprintf("; pods in context %s, namespace %s", cmp.Or(p.Context, "-"), cmp.Or(strings.Join(p.Namespaces, " "), "-"))
}

func targetNames(*cobra.Command, []string, string) (names []string, _ cobra.ShellCompDirective) {
	if f, err := target.Load(); err == nil {
		names = slices.DeleteFunc(f.Names(), func(name string) bool { return !plainName.MatchString(name) })
	}
	return names, cobra.ShellCompDirectiveNoFileComp
}
