//go:build beside

package command

import (
	"context"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/app/demo/recording"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/cli/ask"
	"github.com/kraftside/kraftside/internal/cli/target"
	"github.com/kraftside/kraftside/internal/cli/workload"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/display"
)

// kubernetesCommands returns stub commands that refer the user to the full binary. The sidecar build omits the
// Kubernetes client, which would use 25% more memory on every broker host for commands that are never run there.
func kubernetesCommands(*display.Output) []*cobra.Command {
	var all []*cobra.Command
	for _, name := range []string{"preflight", "upgrade-in-place"} {
		all = append(all, &cobra.Command{
			Use: name, Hidden: true, DisableFlagParsing: true,
			RunE: func(*cobra.Command, []string) error {
				return noKubernetes(name)
			},
		})
	}
	return all
}

func mcpCommand(*display.Output) *cobra.Command {
	return &cobra.Command{
		Use: "mcp", Hidden: true, DisableFlagParsing: true,
		RunE: func(*cobra.Command, []string) error {
			return cli.Errorf(cli.Failed, "mcp: this binary is the sidecar build, which has no MCP server; use the binary from `make build`")
		},
	}
}

func pinContext(*target.Kubernetes) error { return noKubernetes("resolve the Kubernetes context") }

func connectToPods(target.Pods) (*workload.Cluster, error) { return nil, noKubernetes("--pods") }

const hasKubernetes = false

func (*podsFlags) withBrokerPod(_ context.Context, err error, _ subject.ID) error { return err }

func (f *explainFlags) addLogs(context.Context, *cobra.Command, *display.Output, *openSource, *answer.SubjectExplanation) error {
	if f.pods.isOn {
		return noKubernetes("--pods")
	}
	return cli.Errorf(cli.Failed, "explain: this binary is the sidecar build, which reads logs only for groups; run the binary from `make build`")
}

func (f *evidenceFlags) addLocalEvidence(*cobra.Command, *display.Output, *openSource, *answer.Evidence) error {
	return cli.Errorf(cli.Failed, "evidence: this binary is the sidecar build, which reads no logs or pods here; run the binary from `make build`")
}

func (f *explainFlags) explainProducerLog(c *cobra.Command, out *display.Output, a *openSource, _ subject.ID) error {
	return f.addLogs(c.Context(), c, out, a, nil)
}

// recordedKubernetes responds to every request as an API server reports an error.
func recordedKubernetes(*recording.Snapshot) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, `{"message":"the demo is running in the sidecar build, which has no Kubernetes client"}`, http.StatusNotImplemented)
	})
}

func forwardPort(context.Context, target.Kubernetes, *ask.Config) error {
	return noKubernetes("--target")
}

func noKubernetes(what string) error {
	return cli.Errorf(cli.Failed, "%s: this binary is the sidecar build, which has no Kubernetes client; "+
		"run the binary from `make build` on a machine that has your kubeconfig", what)
}
