package ruletest

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
)

// LogUniform returns a number whose order of magnitude is random.
func LogUniform(r *rand.Rand, low, high float64) float64 {
	return low * math.Pow(high/low, r.Float64())
}

// RequireMonotonic checks the verdicts on increasing degrees of harm.
func RequireMonotonic(t *testing.T, verdicts []engine.Severity, harms any, circumstances string) {
	t.Helper()
	isMonotonic := slices.IsSortedFunc(verdicts, func(a, b engine.Severity) int { return b.Compare(a) })
	require.True(t, isMonotonic, "%s: %v gave %v", circumstances, harms, verdicts)
}

// VerdictOf returns the highest severity, which is Info if there is no finding.
func VerdictOf(all []engine.Finding) engine.Severity {
	if len(all) == 0 {
		return engine.Info
	}
	return all[0].Severity
}
