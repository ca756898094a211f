package cli

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNearest(t *testing.T) {
	commands := []string{"dump", "diff", "check", "version", "completion"}
	for in, want := range map[string]string{
		"dmup": "dump", "dumpp": "dump", "chek": "check", "vresion": "version", "dif": "diff", "zzz": "",
		"completions": "completion", "": "",
	} {
		require.Equal(t, want, Nearest(in, commands), in)
	}
	require.Equal(t, "; did you mean dump?", DidYouMean("dmup", commands))
	require.Empty(t, DidYouMean("kubernetes", commands))
}
