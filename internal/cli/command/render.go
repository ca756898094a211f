package command

import (
	"errors"
	"strings"

	"github.com/spf13/cobra"
	"go.yaml.in/yaml/v3"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/snippet"
	"github.com/kraftside/kraftside/internal/platform/textfile"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

func renderCommand(out *display.Output) *cobra.Command {
	release := snippet.Release{}
	var flavour, cluster, file string
	var set []string
	c := &cobra.Command{
		Use:   "render --flavour FLAVOUR",
		Short: "Print the snippet that adds the sidecar to broker pods",
		Long: `render prints the snippet that adds the sidecar container to broker pods, followed by a command that checks the
result. The snippet is the same as the Helm chart prints with injection.mode=snippet, but render needs neither Helm nor
a cluster. The container mounts a ConfigMap that the chart creates. The snippet depends on --flavour:

  bitnami     values for the Bitnami chart
  cfk         a pod overlay for Confluent for Kubernetes
  koperator   part of a KafkaCluster resource
  custom      a patch for your own StatefulSet

Strimzi does not allow additional containers, so Strimzi brokers need the chart's admission policy instead.`,
		Example: `  kraftside render --flavour cfk --cluster prod -n kafka \
      --set image.repository=registry.example.com/kraftside
  kraftside render --flavour custom -f values.yaml`,
		Args: takes(0, 0, "expected no arguments"),
		RunE: func(*cobra.Command, []string) error {
			values, err := loadValues(file, set)
			if err != nil {
				return err
			}
			for key, value := range map[string]string{"flavour": flavour, "cluster": cluster} {
				if value != "" {
					values[key] = value
				}
			}
			s, err := snippet.Render(release, values)
			if err != nil {
				return cli.Errorf(cli.BadUsage, "render: %w", err)
			}
			return out.Print(&s, func(t *display.Text) {
				t.Printf("%s\n# After you apply it, this command must print Always for every broker:\n#   %s\n", s.Text,
					strings.ReplaceAll(s.Check, "\n", "\n#   "))
			})
		},
	}
	flags := c.Flags()
	flags.StringVar(&flavour, "flavour", "",
		"operator or chart that manages the broker pods; `FLAVOUR` is one of bitnami, cfk, koperator, custom")
	flags.StringVar(&cluster, "cluster", "", "`NAME` of the Kafka cluster's custom resource or Helm release")
	flags.StringVar(&release.Name, "release", "kraftside",
		"`NAME` of the Helm release whose ConfigMap the container mounts")
	flags.StringVarP(&release.Namespace, "namespace", "n", "default", "`NAMESPACE` of the brokers")
	flags.StringVarP(&file, "values", "f", "", "YAML `FILE` of chart values")
	flags.StringArrayVar(&set, "set", nil, "set a chart value (`PATH=VALUE`); can be repeated")
	return c
}

// maxValuesFile is the size limit for a values file, in bytes. It exceeds the maximum size of a Helm release.
const maxValuesFile = 1 << 20

// loadValues reads the values file, if any, and applies the PATH=VALUE overrides in set.
func loadValues(file string, set []string) (map[string]any, error) {
	values := map[string]any{}
	if file != "" {
		raw, err := textfile.Read(file, maxValuesFile)
		if err != nil {
			return nil, cli.Errorf(cli.NotFound, "--values: %w", err)
		}
		if err := yaml.Unmarshal(textfile.Plain(raw), &values); err != nil {
			return nil, cli.Errorf(cli.BadUsage, "--values: %s: %w", humanize.Name(file), textfile.YAMLError(raw, err))
		}
	}
	for _, one := range set {
		path, text, found := strings.Cut(one, "=")
		if !found || path == "" {
			return nil, cli.Errorf(cli.BadUsage, "--set: expected PATH=VALUE, got %s", humanize.Name(one))
		}
		var value any
		if err := yaml.Unmarshal([]byte(text), &value); err != nil {
			return nil, cli.Errorf(cli.BadUsage, "--set: invalid value for %s: %w", humanize.Name(path), err)
		}
		if err := put(values, strings.Split(path, "."), value); err != nil {
			return nil, cli.Errorf(cli.BadUsage, "--set: %s: %w", humanize.Name(one), err)
		}
	}
	return values, nil
}

var errNotMap = errors.New("a parent key in the path is not a map")

// put sets the value at path, creating intermediate maps as needed.
func put(values map[string]any, path []string, value any) error {
	for _, key := range path[:len(path)-1] {
		if values[key] == nil {
			values[key] = map[string]any{}
		}
		inner, ok := values[key].(map[string]any)
		if !ok {
			return errNotMap
		}
		values = inner
	}
	values[path[len(path)-1]] = value
	return nil
}
