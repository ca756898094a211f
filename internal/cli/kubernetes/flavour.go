package kubernetes

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// Flavour describes the broker pods of one operator or chart. The chart's templates contain the same table, and a test
// keeps the two in sync.
type Flavour struct {
	// Name is the chart's flavour value.
	Name string
	// Container is the name of the broker container.
	Container string
	// User is the default UID of the broker image, or nil if unknown.
	User *int64
	// labels select the broker pods. CLUSTER is a placeholder for the cluster name.
	labels map[string]string
}

// Custom is the flavor for pods that are selected by user-supplied labels.
const Custom = "custom"

var flavours = []Flavour{
	{Name: "strimzi", Container: "kafka", User: new(int64(1001)),
		labels: map[string]string{"strimzi.io/cluster": "CLUSTER", "strimzi.io/broker-role": "true"}},
	{Name: "cfk", Container: "kafka", User: new(int64(1001)),
		labels: map[string]string{"app": "CLUSTER", "platform.confluent.io/type": "kafka"}},
	{Name: "koperator", Container: "kafka", User: new(int64),
		labels: map[string]string{"app": "kafka", "kafka_cr": "CLUSTER", "isBrokerNode": "true"}},
	{Name: "bitnami", Container: "kafka", User: new(int64(1001)),
		labels: map[string]string{"app.kubernetes.io/instance": "CLUSTER", "app.kubernetes.io/part-of": "kafka"}},
	{Name: Custom, Container: "kafka"},
}

// Flavours returns the names of all flavors, starting with the Helm chart's default.
func Flavours() []string {
	names := make([]string, len(flavours))
	for i, f := range flavours {
		names[i] = f.Name
	}
	return names
}

// FlavourNamed returns the named flavor, or an error that suggests the closest name.
func FlavourNamed(name string) (Flavour, error) {
	at := slices.IndexFunc(flavours, func(f Flavour) bool { return f.Name == name })
	if at < 0 {
		return Flavour{}, fmt.Errorf("unknown flavor %s; expected %s%s", humanize.Name(name), humanize.Or(Flavours()),
			cli.DidYouMean(name, Flavours()))
	}
	return flavours[at], nil
}

// Labels returns the labels that select the broker pods of the named Kafka cluster. The Custom flavor has no predefined
// labels.
func (f *Flavour) Labels(cluster string) map[string]string {
	all := make(map[string]string, len(f.labels))
	for key, value := range f.labels {
		all[key] = strings.ReplaceAll(value, "CLUSTER", cluster)
	}
	return all
}

// Brokers specifies which pods are the broker pods.
type Brokers struct {
	// Cluster is the Kafka cluster's name in its operator or chart. It may be empty if Selector is set.
	Cluster string
	Flavour Flavour
	// Selector is a label selector that overrides the flavor's labels.
	Selector string
}

// Validate checks the broker pod selection without contacting the API server.
func (b *Brokers) Validate() error {
	_, err := b.selector()
	return err
}

// selector returns the label selector for the broker pods, in Kubernetes API syntax.
func (b *Brokers) selector() (string, error) {
	switch {
	case b.Selector != "":
		s, err := labels.Parse(b.Selector)
		if err != nil {
			return "", fmt.Errorf("--selector: %w", err)
		}
		return s.String(), nil
	case b.Flavour.Name == Custom:
		return "", fmt.Errorf("--flavour %s requires --selector with the labels of the broker pods", Custom)
	case b.Cluster == "":
		return "", fmt.Errorf("--cluster is required: specify the Kafka cluster's name in %s", b.Flavour.Name)
	}
	set := labels.Set(b.Flavour.Labels(b.Cluster))
	if _, err := set.AsValidatedSelector(); err != nil {
		return "", fmt.Errorf("--cluster: %s is not a valid label value, so it cannot select the broker pods",
			humanize.Name(b.Cluster))
	}
	return set.String(), nil
}

// title returns the label for the brokers in report headings: the Kafka cluster name or, if there is none, the label
// selector.
func (b *Brokers) title() string {
	if b.Cluster == "" {
		return humanize.Escape(b.Selector)
	}
	return humanize.Name(b.Cluster)
}
