//go:build e2e && linux

package paging

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/test/harness/launch"
)

// expectToSurvive fails the test if a process exits before the end, because its side would then look quieter than it is.
func expectToSurvive(t *testing.T, p *launch.Process) {
	t.Cleanup(func() { assert.NoError(t, p.Kill()) })
}
