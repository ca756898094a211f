package snippet

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"text/template"

	"github.com/Masterminds/sprig/v3"
	"go.yaml.in/yaml/v3"

	"github.com/kraftside/kraftside/charts"
)

// templates holds the chart's named templates and the Helm functions that they call.
type templates struct{ *template.Template }

// failError is the error raised by the template function fail.
type failError string

func (r failError) Error() string { return string(r) }

func newTemplates() (templates, error) {
	t := templates{template.New("").Funcs(sprig.TxtFuncMap())}
	t.Funcs(template.FuncMap{
		"include":       t.include,
		"fail":          func(why string) (string, error) { return "", failError(why) },
		"lookup":        func(_, _, _, _ string) map[string]any { return nil }, // like `helm template`, this has no cluster
		"toYaml":        toYAML,
		"fromYaml":      fromYAML[map[string]any],
		"fromYamlArray": fromYAML[[]any],
	})
	files, err := fs.Glob(charts.Kraftside, "kraftside/templates/_*.tpl")
	if err != nil {
		return t, err
	}
	for _, path := range files {
		text, err := charts.Kraftside.ReadFile(path)
		if err != nil {
			return t, err
		}
		if _, err := t.New(path).Parse(string(text)); err != nil {
			return t, fmt.Errorf("parse the chart's %s: %w", path, err)
		}
	}
	return t, nil
}

// include executes a template. If the template calls fail, the error is only that message, without the template
// location.
func (t templates) include(name string, dot any) (string, error) {
	var b strings.Builder
	err := t.ExecuteTemplate(&b, name, dot)
	if why, ok := errors.AsType[failError](err); ok {
		return "", why
	}
	return b.String(), err
}

// toYAML encodes v as YAML with sorted keys, as Helm does.
func toYAML(v any) (string, error) {
	var b strings.Builder
	e := yaml.NewEncoder(&b)
	e.SetIndent(2)
	err := e.Encode(v)
	return strings.TrimSuffix(b.String(), "\n"), err
}

func fromYAML[T any](text string) (v T, err error) {
	err = yaml.Unmarshal([]byte(text), &v)
	return v, err
}
