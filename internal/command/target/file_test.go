package target

import (
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"
)

// What is read can be added to, and written.
func FuzzFile(f *testing.F) {
	f.Add("targets:\n  prod:\n    kubernetes: {context: eu-1}\n  lab: {servers: [a, b], token-file: t}\n")
	f.Add("targets:\n\tprod:")
	f.Fuzz(func(t *testing.T, text string) {
		var first File
		if first.parse([]byte(text)) != nil {
			return
		}
		require.NotNil(t, first.Targets)
		_, err := yaml.Marshal(&first)
		require.NoError(t, err)
	})
}
