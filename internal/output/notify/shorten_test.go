package notify

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestShortenNeverSplitsARemedy(t *testing.T) {
	const remedy = "Restore the ACL. If a KafkaUser resource manages this, change that instead."
	for words := range MaxWords - 10 {
		a := Alert{
			Key: Key{Class: Finding, Group: "g"}, Summary: strings.Repeat("word ", words), Evidence: "Because of an ACL. It was deleted.",
			Remedy: remedy, Command: "kafka-acls.sh" + strings.Repeat(" --flag", 10),
		}
		a.Shorten()
		assert.LessOrEqual(t, a.Words(), MaxWords)
		assert.True(t, a.Remedy == remedy || a.Command == "" && !strings.Contains(a.Remedy, "Restore"), "%+v", a)
	}
}
