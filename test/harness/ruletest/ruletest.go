// Package ruletest holds what the tests of the rules about all subjects share: golden files, and checks of advice.
package ruletest

import (
	"flag"
	"fmt"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/stretchr/testify/require"
	"os"
	"testing"
)

var Rewrite = flag.Bool("rewrite", false, "regenerate the golden files and docs/findings.md")

func FieldsOf(f *engine.Finding) string {
	text := fmt.Sprint(f.Severity, ", ", f.Confidence)
	if f.IsRoutine {
		text += ", routine"
	}
	if f.SinceIsBound {
		text += ", since is a bound"
	}
	if f.Messages != (measure.Value{}) {
		text += ", " + f.Messages.Count("message")
	}
	return text
}

func RequireFile(t *testing.T, path, content string) {
	if *Rewrite {
		require.NoError(t, os.WriteFile(path, []byte(content), 0o644))
	}
	want, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, string(want), content, "run go test -rewrite, and review the diff")
}

// Credential returns the record that sets a user's SCRAM Credential.
func Credential(user string, iterations int) string {
	return fmt.Sprintf(`UserScramCredentialRecord {"name":%q,"mechanism":1,"iterations":%d}`, user, iterations)
}
