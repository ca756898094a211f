package snippet

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Invalid and unknown values produce a one-sentence error.
func TestRefused(t *testing.T) {
	for _, c := range []struct {
		values map[string]any
		want   string
	}{
		{map[string]any{"cluster": "x"}, "injection.mode=snippet does not work with Strimzi, which does not support " +
			"additional containers: use policy (Kubernetes 1.36 or later), kyverno, or standalone mode"},
		{map[string]any{"flavour": "cfk"},
			"cluster is empty: set it to the name of the Kafka cluster whose brokers should get the sidecar"},
		{map[string]any{"clustr": "x"}, "unknown chart value clustr; did you mean cluster?"},
		{map[string]any{"custom": map[string]any{"dataprefix": "/x"}},
			"unknown chart value custom.dataprefix; did you mean custom.dataPrefix?"},
		{map[string]any{"custom": "x"}, "custom must be a map, got x"},
		{map[string]any{"state": map[string]any{"x": 1}}, "unknown chart value state.x"},
	} {
		_, err := Render(Release{}, c.values)
		require.EqualError(t, err, c.want)
	}
}

// Values are merged over the chart's defaults, and maps that are empty by default accept any key.
func TestValues(t *testing.T) {
	s, err := Render(Release{Name: "ks", Namespace: "kafka"}, map[string]any{
		"flavour": "custom", "custom": map[string]any{"labels": map[string]any{"app": "k"}, "dataPrefix": "/data"},
		"ports": map[string]any{"http": 9999},
		"image": map[string]any{"repository": "registry.example.com/kraftside"},
	})
	require.NoError(t, err)
	require.Contains(t, s.Text, "mountPath: /data, readOnly: true")
	require.Contains(t, s.Text, "containerPort: 9999")
	require.Contains(t, s.Text, "configMap: {name: ks-kraftside, optional: true}")
	require.Contains(t, s.Check, "-n kafka -l app=k ")
}
