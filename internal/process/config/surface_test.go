package config

import (
	"cmp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/surface"
)

// TestSurfaceSettings records every setting with its sources, sample values and default.
func TestSurfaceSettings(t *testing.T) {
	all := make(surface.Promises)
	all.Add(configFlag, "variable "+variable(configFlag))
	for _, s := range Default().settings() {
		all.Add(s.key, "variable "+variable(s.key), "default "+cmp.Or(shown(s.value), "nothing"))
		if !s.isSecret() {
			all.Add(s.key, "flag and key")
		}
		for _, text := range taken(s.value) {
			require.NoError(t, s.value.set(split(s.value, text)), s.key)
			all.Add(s.key, "takes "+text)
		}
	}
	for flag, name := range ClientVariables {
		all.Add(name, "for --"+flag)
	}
	surface.Check(t, "settings", all)
}

// taken returns the choices of an enumerated setting, or sample values for any other.
func taken(v value) []string {
	if some, ok := samplesOf(v); ok {
		return some[:]
	}
	return strings.Split(v.form(), "|")
}
