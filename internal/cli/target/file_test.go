package target

import (
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"
)

// FuzzFile checks that any target file that parses can be extended and saved, and that no target changes when it is
// read back.
func FuzzFile(f *testing.F) {
	f.Add("targets:\n  prod:\n    kubernetes: {context: eu-1}\n  lab: {servers: [a, b], token-file: t}\n")
	f.Add("targets:\n\tprod:")
	f.Fuzz(func(t *testing.T, text string) {
		var first File
		if first.parse([]byte(text)) != nil {
			return
		}
		first.Targets["added"] = Target{Servers: []string{"http://localhost:9464"}}
		saved, err := yaml.Marshal(&first)
		require.NoError(t, err)
		var second File
		require.NoError(t, second.parse(saved), "%q", saved)
		require.Equal(t, first.Names(), second.Names())
		for name, want := range first.Targets {
			if len(want.Servers) == 0 {
				want.Servers = nil // an empty list is omitted
			}
			require.Equal(t, want, second.Targets[name], "%q", saved)
		}
	})
}

// The error for a file with the wrong structure uses YAML terms rather than Go type names.
func TestParseNamesWhatIsExpected(t *testing.T) {
	for text, want := range map[string]string{
		"targets: 7":                        "line 1: expected a mapping",
		"targets: {a: {servers: x}}":        "line 1: expected a list",
		"targets: {a: {token-file: [x]}}":   "line 1: expected a string",
		"targets: {a: {tokenfile: secret}}": "line 1: unknown key tokenfile",
	} {
		require.EqualError(t, new(File).parse([]byte(text)), want+"; use kraftside target add to write a valid entry")
	}
}
