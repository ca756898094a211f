// Package snippet renders the configuration that makes an operator or chart add the sidecar to broker pods. It executes
// the Helm chart's templates without Helm, so that `kraftside render` and the chart's notes print the same text.
package snippet

import (
	"go.yaml.in/yaml/v3"

	"github.com/kraftside/kraftside/charts"
)

// Release identifies a Helm release of the kraftside chart.
type Release struct{ Name, Namespace string }

// Snippet is a configuration fragment that adds the sidecar, for the operator or chart that manages the broker pods.
type Snippet struct {
	// Text is YAML values, an overlay or a patch. Its leading comment says which.
	Text string `json:"snippet"`
	// Check is a command that verifies that the pods have the sidecar.
	Check string `json:"check"`
}

// Render merges values over the chart's defaults, sets the injection mode to "snippet", and renders the snippet. The
// error identifies an invalid value or a conflict between values.
func Render(r Release, values map[string]any) (Snippet, error) {
	all, err := defaults()
	if err != nil {
		return Snippet{}, err
	}
	if err := mergeValues(all, values, ""); err != nil {
		return Snippet{}, err
	}
	all["injection"].(map[string]any)["mode"] = "snippet"
	dot, err := root(r, all)
	if err != nil {
		return Snippet{}, err
	}
	t, err := newTemplates()
	if err != nil {
		return Snippet{}, err
	}
	if _, err := t.include("kraftside.validate", dot); err != nil {
		return Snippet{}, err
	}
	var s Snippet
	if s.Text, err = t.include("kraftside.snippet", dot); err != nil {
		return Snippet{}, err
	}
	s.Check, err = t.include("kraftside.snippetCheck", dot)
	return s, err
}

func defaults() (map[string]any, error) {
	raw, err := charts.Kraftside.ReadFile("kraftside/values.yaml")
	if err != nil {
		return nil, err
	}
	var all map[string]any
	err = yaml.Unmarshal(raw, &all)
	return all, err
}

// root returns the subset of Helm's template context that the snippet templates use.
func root(r Release, values map[string]any) (map[string]any, error) {
	raw, err := charts.Kraftside.ReadFile("kraftside/Chart.yaml")
	if err != nil {
		return nil, err
	}
	var chart struct {
		Name       string
		AppVersion string `yaml:"appVersion"`
	}
	if err := yaml.Unmarshal(raw, &chart); err != nil {
		return nil, err
	}
	return map[string]any{"Values": values, "Chart": chart, "Release": r}, nil
}
