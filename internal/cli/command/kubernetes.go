//go:build !beside

package command

import (
	"context"
	"fmt"
	"net/http"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/app/demo/recordedpods"
	"github.com/kraftside/kraftside/internal/app/demo/recording"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/ask"
	kube "github.com/kraftside/kraftside/internal/cli/kubernetes"
	"github.com/kraftside/kraftside/internal/cli/target"
	"github.com/kraftside/kraftside/internal/cli/workload"
	"github.com/kraftside/kraftside/internal/text/display"
)

// kubernetesCommands returns the commands that use the Kubernetes API.
func kubernetesCommands(out *display.Output) []*cobra.Command {
	return []*cobra.Command{preflightCommand(out), upgradeInPlaceCommand(out)}
}

func connectTo(k target.Kubernetes) (*kube.Cluster, error) {
	return kube.Connect(kube.Access{Kubeconfig: k.Kubeconfig, Context: k.Context, Namespace: k.Namespace})
}

// pinContext stores kubectl's current context and namespace in k, so that the target is unaffected when the user later
// switches contexts.
func pinContext(k *target.Kubernetes) error {
	cluster, err := connectTo(*k)
	if err == nil {
		k.Context, k.Namespace = cluster.Place()
	}
	return err
}

// hasKubernetes is false in the sidecar build.
const hasKubernetes = true

func recordedKubernetes(s *recording.Snapshot) http.Handler { return recordedpods.Server(s) }

// connectToPods returns a client for the consumers' cluster, without contacting it.
func connectToPods(place target.Pods) (*workload.Cluster, error) {
	cluster, err := kube.Connect(kube.Access{Kubeconfig: place.Kubeconfig, Context: place.Context})
	if err != nil {
		return nil, err
	}
	const signInTime = 2 * time.Minute
	if err := cluster.AwaitCredentials(signInTime); err != nil {
		return nil, err
	}
	c := &workload.Cluster{Kubeconfig: place.Kubeconfig, Namespaces: place.Namespaces}
	c.Context, c.DefaultNamespace = cluster.Place()
	c.Client, c.URL, err = cluster.HTTP()
	return c, err
}

// forwardPort configures c to reach a sidecar through the API server, until ctx is done.
func forwardPort(ctx context.Context, k target.Kubernetes, c *ask.Config) error {
	cluster, err := connectTo(k)
	if err != nil {
		return err
	}
	forwarder, err := cluster.Forward(ctx, k.Cluster)
	c.Dial, c.Next = forwarder.Dial, forwarder.Next
	return err
}

// brokerFlags holds the flags that select the API server and the broker pods.
type brokerFlags struct {
	command   *cobra.Command
	access    kube.Access
	brokers   kube.Brokers
	flavour   string
	container string
}

func (b *brokerFlags) addFlags(c *cobra.Command) {
	b.command = c
	f := c.Flags()
	f.SortFlags = false
	names := kube.Flavours()
	f.StringVarP(&b.access.Namespace, "namespace", "n", "",
		"`NAMESPACE` of the brokers (default: the context's namespace)")
	f.StringVar(&b.brokers.Cluster, "cluster", "", "`NAME` of the Kafka cluster, as in the chart's cluster value")
	f.StringVar(&b.flavour, "flavour", names[0],
		"operator or chart that manages the broker pods; `FLAVOUR` is one of "+strings.Join(names, ", "))
	f.StringVar(&b.brokers.Selector, "selector", "",
		"broker pod `LABELS`, overriding the flavor's selector; required for "+kube.Custom)
	f.StringVar(&b.container, "container", "", "`NAME` of the broker container, overriding the flavor's default")
	f.StringVar(&b.access.Kubeconfig, "kubeconfig", "", "kubeconfig `FILE` (default: $KUBECONFIG or ~/.kube/config)")
	f.StringVar(&b.access.Context, "context", "", "`NAME` of the kubeconfig context (default: the current context)")
	_ = c.RegisterFlagCompletionFunc("flavour", cobra.FixedCompletions(names, cobra.ShellCompDirectiveNoFileComp)) // the flag exists
}

// connect validates the flags and returns a client for the API server.
func (b *brokerFlags) connect() (*kube.Cluster, error) {
	f, err := kube.FlavourNamed(b.flavour)
	if err != nil {
		return nil, cli.Errorf(cli.BadUsage, "%s: --flavour: %w", b.command.Name(), err)
	}
	if b.container != "" {
		f.Container = b.container
	}
	b.brokers.Flavour = f
	if err := b.brokers.Validate(); err != nil {
		return nil, cli.Errorf(cli.BadUsage, "%s: %w", b.command.Name(), err)
	}
	cluster, err := kube.Connect(b.access)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", b.command.Name(), err)
	}
	return cluster, nil
}

func preflightCommand(out *display.Output) *cobra.Command {
	var b brokerFlags
	var pull bool
	c := &cobra.Command{
		Use:   "preflight",
		Short: "Check the broker pods before adding the sidecar",
		Long: `preflight looks for problems that could prevent a broker from starting once it has a sidecar. It submits
copies of the running broker pods to the API server as dry runs and inspects the results, without changing anything.
The chart must be installed. Until injection.enabled is true, the chart's policy applies only to these copies, which are
labeled kraftside.io/preflight=true. In snippet mode, preflight adds the chart's snippet to the copies of pods that have
no sidecar yet. Pods annotated with kraftside.io/inject=false are skipped. The checks pass if:

  permissions     you can get, list, create and patch pods
  brokers         some pods match the selector
  policy          exactly one policy injects the sidecar, and an error in it cannot block pod creation
  dry run         quotas, limit ranges, Pod Security and webhooks accept the pod
  sidecar         the container has restartPolicy Always and --follow-config, and no probes
  QoS class       the class is unchanged, and the sidecar cannot starve the broker of CPU time
  resources       the sidecar has a memory limit of at least 32 MiB, and shares no limit with the broker
  configuration   the ConfigMap and Secrets exist (their contents are not read)
  volumes         the sidecar's volumes are available wherever the broker's data is
  ports           no other container mentions the sidecar's ports, and they are not 9092 or 9093
  user            the sidecar has the broker's UID, or reads none of its files
  node ids        each sidecar gets a different node ID
  node            the kubelet is 1.29 or later, and the node has enough capacity
  image           the image is on the node, and is not pulled again on every start
  pull secrets    the pod's pull secrets exist
  quota           the namespace has room for all sidecars

preflight cannot detect policies that depend on the account that creates the pods, such as OpenShift's security context
constraints.

With --pull, it also runs a pod on each broker node for up to 3 minutes, with the broker's pull secrets, service account
and tolerations but none of its labels. The pod pulls the sidecar image, prints its version and is deleted. A broker
cannot start until the sidecar image has been pulled, and this is the only way to confirm that a node can pull it.

Exit code 3 means that a check failed. Exit code 6 means that no check failed, but at least one result is unknown.`,
		Example: `  kraftside preflight -n kafka --cluster prod
  kraftside preflight -n kafka --cluster prod --pull
  kraftside preflight -n kafka --flavour custom --selector app=kafka -o json`,
		Args: takes(0, 0, "expected no arguments"),
		RunE: func(c *cobra.Command, _ []string) error {
			cluster, err := b.connect()
			if err != nil {
				return err
			}
			ctx, stop := signal.NotifyContext(c.Context(), syscall.SIGTERM, syscall.SIGINT) // so that pull pods are cleaned up
			defer stop()
			p, err := cluster.Preflight(ctx, b.brokers, pull)
			if err != nil {
				return fmt.Errorf("preflight: %w", err)
			}
			if err := out.Print(p, p.Text); err != nil {
				return err
			}
			switch p.Worst() {
			case kube.Fail:
				return &cli.Error{Code: cli.Found}
			case kube.Unknown:
				return &cli.Error{Code: cli.Incomplete}
			}
			return nil
		},
	}
	b.addFlags(c)
	c.Flags().BoolVar(&pull, "pull", false,
		"run a short-lived pod on each broker node to verify that it can pull the image")
	return c
}

func upgradeInPlaceCommand(out *display.Output) *cobra.Command {
	var b brokerFlags
	var change kube.Change
	c := &cobra.Command{
		Use:   "upgrade-in-place --image IMAGE",
		Short: "Change the image of running sidecars without restarting brokers",
		Long: `upgrade-in-place changes the image of the kraftside init container in running broker pods, one pod at a
time. It first runs the image in a temporary pod on the broker's node, and changes nothing if that fails. It then waits
until the sidecar has run the new image for 5 seconds and the pod is Ready. If a pod fails, it is rolled back to its
previous image and the remaining pods are left unchanged. After an interruption, run the command again to resume.

Pods whose sidecar is failing are repaired first, and are not rolled back. Any other pod is skipped if it is not Ready,
is being deleted, has no sidecar, or is on a node older than Kubernetes 1.32. A pod that already runs the same image
under another name is not restarted.

The temporary pod requires permission to create and delete pods. If it is rejected, the upgrade continues without it,
says so, and rolls back a pod whose new container does not start within 30 seconds. A worker that crashes with the new
image leaves its pod Ready, and is detected only with permission to get pods/log.

After a successful upgrade, update the image in the chart as well, because new pods get their image from the chart.

In JSON output, a pod's outcome is upgraded, hasIt (already had the image), passedOver (skipped), putBack (rolled back),
unsettled (has the new image, but is not confirmed healthy) or notReached (not attempted).

Exit code 1 means that a pod failed or the command was interrupted. Exit code 3 means that some pods were skipped, and
exit code 4 that no pod matched.`,
		Example: `  kraftside upgrade-in-place -n kafka --cluster prod \
      --image registry.example.com/kraftside:0.7.0 --dry-run
  kraftside upgrade-in-place -n kafka --cluster prod \
      --image registry.example.com/kraftside:0.7.0`,
		Args: takes(0, 0, "expected no arguments"),
		RunE: func(c *cobra.Command, _ []string) error {
			if err := change.Validate(); err != nil {
				return cli.Errorf(cli.BadUsage, "upgrade-in-place: %w", err)
			}
			cluster, err := b.connect()
			if err != nil {
				return err
			}
			change.Brokers = b.brokers
			ctx, stop := signal.NotifyContext(c.Context(), syscall.SIGTERM, syscall.SIGINT)
			defer stop()
			u, err := cluster.UpgradeInPlace(ctx, out, change)
			if u == nil {
				return fmt.Errorf("upgrade-in-place: %w", err)
			}
			if failure := out.Print(u, u.Text); failure != nil {
				return failure
			}
			if err != nil {
				return fmt.Errorf("upgrade-in-place: %w", err)
			}
			return cli.FoundIf(u.Found())
		},
	}
	b.addFlags(c)
	f := c.Flags()
	f.StringVar(&change.Image, "image", "", "new sidecar `IMAGE`, with a tag or digest")
	f.BoolVar(&change.DryRun, "dry-run", false, "validate the change with the API server without applying it")
	addDuration(c, &change.Timeout, "timeout", 2*time.Minute, "maximum `DURATION` to wait for each pod")
	return c
}
