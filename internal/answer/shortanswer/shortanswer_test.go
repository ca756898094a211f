package shortanswer

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestSentences(t *testing.T) {
	const text = `Raise retention.ms of "a. \"b. c". Then wait. Check again.`
	assert.Equal(t, `Raise retention.ms of "a. \"b. c".`, FirstSentence(text))
	assert.Equal(t, `Raise retention.ms of "a. \"b. c". Then wait.`, WithoutLastSentence(text))
	assert.Equal(t, "Wait.", WithoutLastSentence("Wait."))
	assert.Equal(t, "It was deleted. Check.", Timeless("It was deleted. That was 2 min 3 s ago, at the onset. Check."))
	assert.Equal(t, Possibly+"a or b.", FirstSuspect(Possibly+"a or b; or c. More."))
	assert.Equal(t, Possibly+"a.", FirstSuspect(Possibly+"a, b or c."))
	assert.Empty(t, FirstSentence(""))
}
