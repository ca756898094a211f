package kubernetes

import (
	"context"
	"encoding/json"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
)

// snippet is the sidecar that a release in snippet mode asks the user to add to the broker pods. The chart stores it in
// its ConfigMap.
type snippet struct {
	// Labels select the broker pods.
	Labels    labels.Set     `json:"labels"`
	Container map[string]any `json:"container"`
	Volumes   []any          `json:"volumes"`

	configMap string
}

// snippet returns the snippet for a broker pod, or nil if there is none or the ConfigMaps cannot be listed.
func (c *Cluster) snippet(ctx context.Context, of *pod) *snippet {
	all, _ := list[corev1.ConfigMap](ctx, c.in(configMaps), chartSelector)
	for _, m := range all {
		s := &snippet{configMap: m.Name}
		if json.Unmarshal([]byte(m.Data["snippet.json"]), s) == nil && s.Labels.AsSelector().Matches(labels.Set(of.Labels)) {
			return s
		}
	}
	return nil
}

// addTo adds the snippet to u, a copy of a broker pod, and returns u. A nil snippet adds nothing.
func (s *snippet) addTo(u *unstructured.Unstructured) *unstructured.Unstructured {
	if s == nil {
		return u
	}
	for field, added := range map[string][]any{"initContainers": {s.Container}, "volumes": s.Volumes} {
		existing, _, _ := unstructured.NestedSlice(u.Object, "spec", field)
		_ = unstructured.SetNestedSlice(u.Object, append(existing, added...), "spec", field) // the spec is a map
	}
	return u
}
