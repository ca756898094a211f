package image

import (
	"cmp"
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
)

// Several goroutines may copy the same table concurrently. Failures are detected only with the race detector enabled.
func TestConcurrentCopies(t *testing.T) {
	base := newTable(cmp.Less[int])
	base.set(-1)
	var builders sync.WaitGroup
	for i := range 8 {
		builders.Go(func() {
			// btree's atomic counter orders copies that do not overlap, so the detector needs many attempts.
			for range 10_000 {
				base.copy()
			}
			own := base.copy()
			own.set(i)
			assert.Equal(t, []int{-1, i}, slices.Collect(own.all()))
			assert.Equal(t, []int{-1}, slices.Collect(base.all()))
		})
	}
	builders.Wait()
}
