package ruletest

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// destructiveInstruction matches an instruction that deletes, skips or replays data. Its verb starts a clause, which excludes
// statements such as "Kafka will delete" and warnings such as "Do not delete".
var destructiveInstruction = regexp.MustCompile(`(?i)(^|[.,:;] |\b(and|or|then|also|just|first|can|should) )(` + strings.Join([]string{
	`(shorten|lower|reduce|decrease) (\S+ ){0,3}?(log\.)?retention`,
	`(delete|remove|purge|wipe|erase|discard|drop|truncate|format|reformat|re-?create) (\S+ ){0,3}?` +
		`(topics?|partitions?|group|offsets?|records?|messages?|director(y|ies)|segments?|disks?|volumes?|state|logs?|data)\b([^'\w]|$)`,
	`(delete|purge|wipe|erase|discard|abort|unregister|skip|reset|rewind) (it|them)\b`,
	`(reset|rewind|shift|abort|skip) (the|its|their|that|those|a|to|past|over|X)\b`,
	`(move|advance) (the|its) (\S+ )?offsets?`,
	`restore the (earlier|previous) offsets`,
	`unregister( |$)`,
	`replace (the|its) (disk|volume)`,
	`(run|force|trigger|enable|allow) (an |the )?unclean`,
	`(restart|start) [^.]* with auto\.offset\.reset`,
}, "|") + `)`)

// destructiveTool matches the invocations of Kafka's tools that delete, skip or replay data.
var destructiveTool = regexp.MustCompile(`--reset-offsets|--delete(-offsets)?([^-\w]|$)|--election-type unclean|kafka-delete-records|` +
	`application-reset|kafka-storage\.sh format|kafka-cluster\.sh unregister|kafka-transactions\.sh (abort|forceTerminate)|` +
	`unclean\.leader\.election\.enable=true|rm -r`)

// IsDestructive reports whether a sentence tells the reader to delete, skip or replay data.
func IsDestructive(sentence string) bool {
	return destructiveInstruction.MatchString(sentence) || destructiveTool.MatchString(sentence)
}

// AssertAdvice checks that advice has a phrase, and whether it is destructive.
func AssertAdvice(t *testing.T, advice, phrase string, isOffered bool) {
	t.Helper()
	assert.Contains(t, advice, phrase)
	assert.Equal(t, isOffered, IsDestructive(advice), advice)
}
