package applog

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/logs/logentry"
	"github.com/kraftside/kraftside/test/harness/sampling"
)

// sample is an entry that a library logs. The top of testdata/phrases.txt describes the fields.
type sample struct{ library, origin, want, text string }

func loadSamples(t *testing.T) (all []sample) {
	content, err := os.ReadFile("testdata/phrases.txt")
	require.NoError(t, err)
	for _, part := range strings.Split(string(content), "\n=== ")[1:] {
		heading, text, _ := strings.Cut(part, "\n")
		fields := strings.Split(heading, " | ")
		require.Len(t, fields, 3, heading)
		require.Regexp(t, `^(ran|recorded|rendered|reported): \S`, fields[1])
		all = append(all, sample{fields[0], fields[1], fields[2], text})
	}
	return all
}

// readSample reads an entry as part of a long log, in which a routine entry is skipped unless it has a phrase.
func readSample(t *testing.T, text string) *Logs {
	logs := read(t, NewSubjectAlone("", now), strings.Repeat("INFO x\n", identifyingEntries)+text)
	require.Len(t, logs.streams, 1, text)
	return logs
}

// describeSample returns the kind of a sample's event, with its flags.
func describeSample(t *testing.T, text string) string {
	events := readSample(t, text).Finish(time.UTC).Facts.Events
	switch {
	case len(events) == 0:
		return "nothing"
	case events[0].SparesProcess:
		return string(events[0].Kind) + ", ends the consumer"
	case events[0].IsCrash:
		return string(events[0].Kind) + ", ends the process"
	}
	return string(events[0].Kind)
}

func allPhrases() (all []phrases) {
	for _, w := range wordings {
		all = append(all, w.phrases...)
	}
	for _, m := range markings {
		all = append(all, m.phrases...)
	}
	return all
}

// withProbe calls f while a phrase, and no other, adds the mark probe to the entries in which the reader finds it.
func withProbe(text string, isExact bool, f func(probe mark)) {
	const probe mark = 1 << 31
	x, key := foldedPhrases, logentry.AppendFolded(nil, []byte(text))
	if isExact {
		x, key = exactPhrases, []byte(text)
	}
	for end, m := range x.find(key) {
		if isWhole := end == len(key) && !isFoundIn(x, key[1:], m); isWhole {
			m.mark |= probe
			defer func() { m.mark &^= probe }()
		}
	}
	f(probe)
}

func isFoundIn(x *index[*meaning], text []byte, wanted *meaning) bool {
	for _, m := range x.find(text) {
		if m == wanted {
			return true
		}
	}
	return false
}

// isTaken reports whether the reader finds a phrase in one of a library's samples, at the level that the sample has.
func isTaken(t *testing.T, samples []sample, library, text string, isExact bool) (taken bool) {
	withProbe(text, isExact, func(probe mark) {
		taken = slices.ContainsFunc(samples, func(s sample) bool {
			return s.library == library && readSample(t, s.text).streams[0].entry.marks&probe != 0
		})
	})
	return taken
}

func TestPhrases(t *testing.T) {
	sampling.Skip(t)
	indexOnce.Do(indexPhrases)
	samples := loadSamples(t)
	for _, s := range samples {
		assert.Equal(t, s.want, describeSample(t, s.text), "%s\n%s", s.origin, s.text)
	}
	for _, some := range allPhrases() {
		for _, text := range some.texts {
			assert.True(t, isTaken(t, samples, some.library, text, some.isExact), "no sample of %s matches %q", some.library, text)
		}
	}
}

// The check must fail for a phrase that is searched only above the level at which its line is logged.
func TestPhraseAtAnotherLevelIsNotTaken(t *testing.T) {
	indexOnce.Do(indexPhrases)
	for level, want := range map[string]bool{"WARN": true, "INFO": false, "TRACE": false} {
		samples := []sample{{library: kafkaPython, text: level + " [Consumer clientId=c, groupId=g] FetchResponse throttled by broker (9 ms)"}}
		assert.Equal(t, want, isTaken(t, samples, kafkaPython, "throttled by broker", false), level)
	}
}

// TestKafkaErrors logs each error of the protocol as franz-go returns it, and by its name or its text alone, as the Java client does.
func TestKafkaErrors(t *testing.T) {
	for _, w := range wordings {
		for _, err := range w.errors {
			for _, text := range []string{err.Error(), err.Message, err.Description} {
				events := readSample(t, "ERROR Kafka request failed: "+text).Finish(time.UTC).Facts.Events
				require.NotEmpty(t, events, text)
				assert.Equal(t, fmt.Sprint(w.kind, " ", err.Code), fmt.Sprint(events[0].Kind, " ", events[0].Code), text)
			}
		}
	}
}

func TestApplicationWordsBlameNoOffset(t *testing.T) {
	for _, words := range slices.Concat(skipWords, publishWords) {
		e := read(t, billing(), started+every(onset, now, "ERROR "+words+": cannot unmarshal orders-1@90")).Finish(nil).Facts.Events[0]
		assert.False(t, e.Kind.IsFromApplication() && e.Offset >= 0, words)
	}
}
