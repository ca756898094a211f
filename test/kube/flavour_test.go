package kube

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	"sigs.k8s.io/yaml"
)

// The CLI and the chart support the same flavors, and agree on each flavor's pod selector, broker container name and
// default image UID.
func TestFlavours(t *testing.T) {
	// TestFlavourTable in internal/cli/kubernetes checks this file against the commands' table.
	var known []struct {
		Name, Container string
		User            *int64
		Labels          map[string]string
	}
	require.NoError(t, json.Unmarshal([]byte(read(t, "cli", "kubernetes", "testdata", "flavours.json")), &known))
	var names []string
	for _, f := range known {
		names = append(names, f.Name)
	}
	raw, err := os.ReadFile(filepath.Join(chartDir, "values.schema.json"))
	require.NoError(t, err)
	var schema struct {
		Properties struct {
			Flavour struct {
				Enum []string `json:"enum"`
			} `json:"flavour"`
		} `json:"properties"`
	}
	require.NoError(t, json.Unmarshal(raw, &schema))
	require.ElementsMatch(t, schema.Properties.Flavour.Enum, names)
	raw, err = os.ReadFile(filepath.Join(chartDir, "values.yaml"))
	require.NoError(t, err)
	var values struct {
		Flavour string `json:"flavour"`
	}
	require.NoError(t, yaml.Unmarshal(raw, &values))
	require.Equal(t, values.Flavour, names[0], "the default")

	for _, f := range known {
		name := f.Name
		if name == "custom" {
			continue // the user supplies the labels
		}
		objects, err := render(t, fmt.Sprintf(`{cluster: prod, flavour: %s}`, name))
		require.NoError(t, err)
		var policy admissionv1.MutatingAdmissionPolicy
		typed(t, one(t, objects, "MutatingAdmissionPolicy"), &policy)
		require.Equal(t, policy.Spec.MatchConstraints.ObjectSelector.MatchLabels, f.Labels, name)
		for _, v := range policy.Spec.Variables {
			switch v.Name {
			case "broker":
				require.Contains(t, v.Expression, fmt.Sprintf("c.name == '%s'", f.Container), name)
			case "user":
				own := "[]"
				if f.User != nil {
					own = fmt.Sprintf("[%d]", *f.User)
				}
				require.Regexp(t, `\? \[\] : `+regexp.QuoteMeta(own)+`\)$`, v.Expression, name)
			}
		}
	}
}
