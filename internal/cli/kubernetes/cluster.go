package kubernetes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/metadata"
	_ "k8s.io/client-go/plugin/pkg/client/auth/oidc" // for a kubeconfig with auth-provider: oidc
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// Access specifies how to reach an API server, with the same defaults as kubectl.
type Access struct {
	// Kubeconfig is the path of a kubeconfig file. The default is $KUBECONFIG or ~/.kube/config, or the service account
	// when running in a pod.
	Kubeconfig string
	// Context is the kubeconfig context. The default is the current context.
	Context string
	// Namespace is the brokers' namespace. The default is the context's namespace.
	Namespace string
}

// Cluster is a client for one namespace of a Kubernetes cluster.
type Cluster struct {
	config    *rest.Config
	objects   dynamic.Interface
	metadata  metadata.Interface
	context   string
	namespace string
	poll      time.Duration // polling interval
	settle    time.Duration // how long a container must stay up to count as healthy
	// untestedStart is how long a broker may be unready while the kubelet pulls an image that could not be tested first.
	untestedStart time.Duration
}

// requestTimeout limits each request to the API server. It exceeds the API server's maximum webhook timeout.
const requestTimeout = 40 * time.Second

// Connect returns a Cluster without contacting the API server. Errors have the exit code cli.BadUsage.
func Connect(a Access) (*Cluster, error) {
	rules := clientcmd.NewDefaultClientConfigLoadingRules()
	rules.ExplicitPath = a.Kubeconfig
	overrides := &clientcmd.ConfigOverrides{CurrentContext: a.Context}
	overrides.Context.Namespace = a.Namespace
	loaded := clientcmd.NewNonInteractiveDeferredLoadingClientConfig(rules, overrides)
	config, err := loaded.ClientConfig()
	if clientcmd.IsEmptyConfig(err) {
		return nil, cli.Errorf(cli.BadUsage, "no kubeconfig found; specify one with --kubeconfig or $KUBECONFIG")
	}
	if err != nil {
		return nil, cli.Errorf(cli.BadUsage, "read the kubeconfig: %w; specify one with --kubeconfig", err)
	}
	namespace, _, err := loaded.Namespace()
	if err != nil {
		return nil, cli.Errorf(cli.BadUsage, "read the kubeconfig: %w; specify a namespace with -n", err)
	}
	config.UserAgent, config.WarningHandler, config.Timeout = "kraftside", rest.NoWarnings{}, requestTimeout
	config.QPS = -1              // requests are sequential, which is enough of a rate limit
	raw, _ := loaded.RawConfig() // already loaded above
	c := &Cluster{config: config, context: cmp.Or(a.Context, raw.CurrentContext), namespace: namespace,
		poll: time.Second, settle: 5 * time.Second, untestedStart: 30 * time.Second}
	if c.objects, err = dynamic.NewForConfig(config); err == nil {
		c.metadata, err = metadata.NewForConfig(config)
	}
	if err != nil {
		return nil, cli.Errorf(cli.BadUsage, "use the kubeconfig: %w", err)
	}
	return c, nil
}

// Place returns the resolved context and namespace. The context is empty when running in a pod.
func (c *Cluster) Place() (context, namespace string) { return c.context, c.namespace }

// HTTP returns a client that has the user's credentials, and the API server's URL.
func (c *Cluster) HTTP() (*http.Client, string, error) {
	server, _, err := rest.DefaultServerUrlFor(c.config)
	if err != nil {
		return nil, "", err
	}
	client, err := rest.HTTPClientFor(c.config)
	return client, server.String(), err
}

// These are the Kubernetes API resources that this package uses.
var (
	pods       = schema.GroupVersionResource{Version: "v1", Resource: "pods"}
	configMaps = schema.GroupVersionResource{Version: "v1", Resource: "configmaps"}
	secrets    = schema.GroupVersionResource{Version: "v1", Resource: "secrets"}
	nodes      = schema.GroupVersionResource{Version: "v1", Resource: "nodes"}
	quotas     = schema.GroupVersionResource{Version: "v1", Resource: "resourcequotas"}
	reviews    = schema.GroupVersionResource{Group: "authorization.k8s.io", Version: "v1",
		Resource: "selfsubjectaccessreviews"}
	policies = schema.GroupVersionResource{Group: "admissionregistration.k8s.io", Version: "v1",
		Resource: "mutatingadmissionpolicies"}
	bindings = schema.GroupVersionResource{Group: "admissionregistration.k8s.io", Version: "v1",
		Resource: "mutatingadmissionpolicybindings"}
	claims  = schema.GroupVersionResource{Version: "v1", Resource: "persistentvolumeclaims"}
	kyverno = schema.GroupVersionResource{Group: "policies.kyverno.io", Version: "v1", Resource: "mutatingpolicies"}

	persistentVolumes = schema.GroupVersionResource{Version: "v1", Resource: "persistentvolumes"}
	storageClasses    = schema.GroupVersionResource{Group: "storage.k8s.io", Version: "v1", Resource: "storageclasses"}
	csiNodes          = schema.GroupVersionResource{Group: "storage.k8s.io", Version: "v1", Resource: "csinodes"}
	volumeAttachments = schema.GroupVersionResource{Group: "storage.k8s.io", Version: "v1",
		Resource: "volumeattachments"}
)

// in returns a client for resource r in c's namespace.
func (c *Cluster) in(r schema.GroupVersionResource) dynamic.ResourceInterface {
	return c.objects.Resource(r).Namespace(c.namespace)
}

// get fetches an object and decodes it into T, which needs only the fields of interest.
func get[T any](ctx context.Context, from dynamic.ResourceInterface, name string) (*T, error) {
	u, err := from.Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	return decoded[T](u.Object)
}

// list fetches all objects that match a label selector.
func list[T any](ctx context.Context, from dynamic.ResourceInterface, selector string) ([]*T, error) {
	all, err := from.List(ctx, metav1.ListOptions{LabelSelector: selector})
	if err != nil {
		return nil, err
	}
	out := make([]*T, len(all.Items))
	for i := range all.Items {
		if out[i], err = decoded[T](all.Items[i].Object); err != nil {
			return nil, err
		}
	}
	return out, nil
}

func decoded[T any](o map[string]any) (*T, error) {
	v := new(T)
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o, v); err != nil {
		return nil, fmt.Errorf("decode the API server response: %w", err)
	}
	return v, nil
}

// isServerResponse reports whether err is a response from the API server, rather than a failure to reach it. An
// authentication failure counts as a failure to reach it.
func isServerResponse(err error) bool {
	var status apierrors.APIStatus
	return errors.As(err, &status) && !apierrors.IsUnauthorized(err)
}

// isAbsent reports whether err means that the object or its resource type does not exist.
func isAbsent(err error) bool {
	return apierrors.IsNotFound(err) || apierrors.IsMethodNotSupported(err)
}

// failed wraps an error that aborts the command. It prefixes the message with doing, which names the failed operation,
// and appends advice.
func failed(doing string, err error) error {
	advice := ""
	switch {
	case errors.Is(err, context.Canceled):
		advice = "; the command was interrupted and changed nothing"
	case apierrors.IsUnauthorized(err):
		advice = "; the kubeconfig credentials are invalid or have expired"
	case !isServerResponse(err):
		advice = "; check that the server in the kubeconfig is correct and reachable"
	}
	return cli.Errorf(cli.Failed, "%s: %w%s", doing, err, advice)
}

// abbreviate joins names into a phrase, and shortens the list if it is long.
func abbreviate(names []string) string { return humanize.And(humanize.Limit(names, 4)) }
