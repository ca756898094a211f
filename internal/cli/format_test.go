package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/text/display"
)

func TestParseFormat(t *testing.T) {
	for _, name := range display.Formats() {
		f, err := ParseFormat(name)
		require.NoError(t, err)
		require.Equal(t, display.Format(name), f)
	}
	_, err := ParseFormat("jsno")
	require.EqualError(t, err, "unknown output format jsno; expected text, wide, json or yaml; did you mean json?")
	_, err = ParseFormat("go-template")
	require.EqualError(t, err, "unknown output format go-template; expected text, wide, json or yaml")
}
