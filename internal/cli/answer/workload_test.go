package answer

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/logs/applog"
)

// A quote that follows a sentence about one pod must not come from another pod without saying so.
func TestCrashQuoteNamesAnotherPod(t *testing.T) {
	q := &applog.Quote{Source: "billing-1/app", Lines: []string{"KeyError: 'DATABASE_URL'"}}
	assert.Empty(t, introduceCrash(q, "billing-1", true))
	assert.Equal(t, "In billing-1/app:", introduceCrash(q, "billing-2", true))
	assert.Equal(t, "In billing-1/app:", introduceCrash(q, "billing-2", false), "the log of billing-2 is empty")
	assert.Equal(t, "In billing-1/app:", introduceCrash(q, "", true))
	assert.Empty(t, introduceCrash(q, "", false))
	assert.Empty(t, introduceCrash(&applog.Quote{Source: "billing-1"}, "billing-2", true), "quotes are disabled")
}
