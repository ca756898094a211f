package answer

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/answer/groupfilter"
)

func TestKindsAreWords(t *testing.T) {
	for _, kind := range groupfilter.FindingKinds() {
		assert.NotRegexp(t, `[a-z][A-Z]`, kindText(kind))
		assert.Equal(t, kind, KindOf(kindText(kind)))
	}
	assert.Equal(t, "under min ISR", kindText("underMinIsr"))
	assert.Equal(t, "messages deleted", kindText("messagesLost"))
	assert.Equal(t, "instance ID conflict", kindText("instanceIdConflict"))
}
