package textlog

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestParseZone(t *testing.T) {
	for text, minutes := range map[string]int{"utc": 0, "UTC": 0, "Z": 0, "+05:30": 330, "-0800": -480, "UTC+02": 120} {
		zone, err := ParseZone(text)
		require.NoError(t, err)
		_, seconds := time.Now().In(zone).Zone()
		assert.Equal(t, 60*minutes, seconds, text)
	}
}
