package kube

import (
	"context"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	chartcommon "helm.sh/helm/v4/pkg/chart/common"
	chartutil "helm.sh/helm/v4/pkg/chart/common/util"
	v2 "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/engine"
	"sigs.k8s.io/yaml"
)

// chartDir is a symlink to charts/kraftside, just as testdata/docs is a symlink to docs. Go's test cache ignores files
// outside the module, so without the link a cached result would survive changes to the chart.
const chartDir = "testdata/chart"

// policyAPI is the MutatingAdmissionPolicy API, which is available from Kubernetes 1.36.
const policyAPI = "admissionregistration.k8s.io/v1/MutatingAdmissionPolicy"

// kyvernoAPI is the MutatingPolicy API, which is available if Kyverno is installed.
const kyvernoAPI = "policies.kyverno.io/v1/MutatingPolicy"

// object is a rendered Kubernetes object.
type object map[string]any

func (o object) kind() string { return o["kind"].(string) }

func (o object) name() string { return o["metadata"].(map[string]any)["name"].(string) }

// render renders the chart with the given YAML values, as Helm release "ks" in namespace "kafka". It returns an error
// if the chart rejects the values.
func render(t *testing.T, values string) ([]object, error) {
	t.Helper()
	return renderIn(t, "kafka", values)
}

// renderIn is like render, but uses the given namespace.
func renderIn(t *testing.T, namespace, values string) ([]object, error) {
	t.Helper()
	files, err := renderFiles(t, namespace, values)
	if err != nil {
		return nil, err
	}
	return objectsOf(t, files), nil
}

// objectsOf returns the objects in the rendered templates.
func objectsOf(t *testing.T, files map[string]string) (objects []object) {
	t.Helper()
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if filepath.Ext(name) == ".yaml" {
			objects = append(objects, parse(t, files[name])...)
		}
	}
	return objects
}

// parse returns the objects in a multi-document YAML file.
func parse(t *testing.T, file string) (objects []object) {
	t.Helper()
	for document := range strings.SplitSeq(file, "\n---\n") {
		var o object
		require.NoError(t, yaml.UnmarshalStrict([]byte(document), &o), document)
		if o != nil {
			objects = append(objects, o)
		}
	}
	return objects
}

// notes returns the notes that Helm prints after installing the chart with values.
func notes(t *testing.T, values string) string {
	t.Helper()
	files, err := renderFiles(t, "kafka", values)
	require.NoError(t, err)
	return files["kraftside/templates/NOTES.txt"]
}

func renderFiles(t *testing.T, namespace, values string) (map[string]string, error) {
	t.Helper()
	r := newRenderer(t)
	r.namespace = namespace
	return r.files(parseValues(t, values))
}

// renderer renders the chart in process.
type renderer struct {
	chart     *v2.Chart
	engine    engine.Engine
	release   string
	namespace string
	anyValues bool // skip schema validation
	cluster   chartcommon.KubeVersion
	apis      []string // APIs that the cluster serves in addition to the built-in APIs
}

// newRenderer returns a renderer for Helm release "ks" in namespace "kafka".
func newRenderer(t *testing.T) *renderer {
	t.Helper()
	chart, err := loader.Load(chartDir)
	require.NoError(t, err)
	r := &renderer{chart: chart, release: "ks", namespace: "kafka", apis: []string{policyAPI, kyvernoAPI}}
	r.cluster.Version = "v1.37.3"
	return r
}

// files renders the chart with values, and returns the output keyed by template path.
func (r *renderer) files(values map[string]any) (map[string]string, error) {
	capabilities := chartcommon.DefaultCapabilities.Copy()
	capabilities.KubeVersion = r.cluster
	capabilities.APIVersions = append(slices.Clone(capabilities.APIVersions), r.apis...)
	release := chartcommon.ReleaseOptions{Name: r.release, Namespace: r.namespace, IsInstall: true}
	all, err := chartutil.ToRenderValuesWithSchemaValidation(r.chart, values, release, capabilities, r.anyValues)
	if err != nil {
		return nil, err
	}
	return r.engine.RenderWithContext(context.Background(), r.chart, all)
}

func parseValues(t *testing.T, values string) map[string]any {
	t.Helper()
	var given map[string]any
	require.NoError(t, yaml.Unmarshal([]byte(values), &given))
	return given
}

// one returns the only object of the given kind, and fails the test unless there is exactly one.
func one(t *testing.T, objects []object, kind string) object {
	t.Helper()
	var found []object
	for _, o := range objects {
		if o.kind() == kind {
			found = append(found, o)
		}
	}
	require.Len(t, found, 1, kind)
	return found[0]
}
