// Package sampling shortens slow tests under go test -short, which is how make test runs them. The gate runs them in full.
package sampling

import "testing"

// Pick returns full, or short under go test -short.
func Pick[T any](full, short T) T {
	if testing.Short() {
		return short
	}
	return full
}

// Skip skips a test that has no shorter form under go test -short. With the race detector it skips nothing, because the
// gate has no other run in which the detector would see the test.
func Skip(t *testing.T) {
	t.Helper()
	if testing.Short() && !detectsRaces {
		t.Skip("too slow for -short; make test SAMPLING=off runs it")
	}
}
