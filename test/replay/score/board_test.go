package score

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestGradesAreReusedOnlyForAWholeRecording(t *testing.T) {
	known := make(Board)
	known.Keep(Board{
		"a": {FullMode: {verdict: right, samples: make([]sample, 1)}, "polling": {verdict: symptom}},
		"b": {FullMode: {verdict: wrong}},
	})
	runs := []Run{{Group: "a"}, {Group: "b"}}
	assert.Equal(t, Board{"a": {FullMode: {verdict: right}}, "b": {FullMode: {verdict: wrong}}}, known.gradesOf(runs, FullMode))
	assert.Nil(t, known.gradesOf(runs, "polling"))
	assert.Nil(t, Board(nil).gradesOf(runs, FullMode))
}
