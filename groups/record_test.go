package groups

import (
	"encoding/hex"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups/record/recordtest"
	"github.com/kraftside/kraftside/kafka"
)

// This file parses test records from lines such as
//
//	@12 ts=1000 pid=7 1/3 g orders 0 {"offset": 42}
//	raw 0003000167 null
//
// A line starts with an optional offset, timestamp and producer ID. The rest is either a record in the syntax of
// package recordtest, or a raw key and value in hex.

// lineReader parses records from lines, assigning consecutive offsets by default.
type lineReader struct {
	next kafka.Offset
}

// read parses one line. A line such as "commit 7" or "abort 7" is a transaction marker.
func (l *lineReader) read(tb testing.TB, line string) event {
	words := strings.Fields(line)
	if words[0] == "commit" || words[0] == "abort" {
		pid, err := strconv.ParseInt(words[1], 10, 64)
		require.NoError(tb, err, line)
		l.next++
		return event{end: true, commit: words[0] == "commit", ProducerID: pid}
	}
	r := Record{Offset: l.next, Timestamp: 1000 + int64(l.next), ProducerID: -1}
	for ; ; words = words[1:] {
		switch name, number := cutPrefix(words[0], "@", "ts=", "pid="); name {
		case "@":
			r.Offset = kafka.Offset(number)
			r.Timestamp = 1000 + number
		case "ts=":
			r.Timestamp = number
		case "pid=":
			r.ProducerID = number
		default:
			l.next = r.Offset + 1
			r.Key, r.Value = parseRecord(tb, words)
			return event{Record: r}
		}
	}
}

func cutPrefix(word string, prefixes ...string) (string, int64) {
	for _, p := range prefixes {
		if rest, ok := strings.CutPrefix(word, p); ok {
			n, err := strconv.ParseInt(rest, 10, 64)
			if err == nil {
				return p, n
			}
		}
	}
	return "", 0
}

func parseRecord(tb testing.TB, words []string) (key, value []byte) {
	if words[0] == "raw" {
		return unhex(tb, words[1]), unhex(tb, words[2])
	}
	return recordtest.Parse(tb, strings.Join(words, " "))
}

func unhex(tb testing.TB, s string) []byte {
	switch s {
	case "null":
		return nil
	case "empty":
		return []byte{}
	}
	b, err := hex.DecodeString(s)
	require.NoError(tb, err)
	return b
}
