package kubernetes

import (
	"encoding/json"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestFlavourTable checks testdata/flavours.json against this package's flavor table. TestFlavours in test/kube checks
// the chart against the same file.
func TestFlavourTable(t *testing.T) {
	var rows []map[string]any
	for _, f := range flavours {
		rows = append(rows,
			map[string]any{"Name": f.Name, "Container": f.Container, "User": f.User, "Labels": f.Labels("prod")})
	}
	got, err := json.Marshal(rows)
	require.NoError(t, err)
	want, err := os.ReadFile("testdata/flavours.json")
	require.NoError(t, err)
	require.JSONEq(t, string(want), string(got))
}
