package applog

import (
	"bytes"

	"github.com/kraftside/kraftside/internal/logs/logdigest"
	"github.com/kraftside/kraftside/internal/logs/logentry"
	"github.com/kraftside/kraftside/internal/logs/logline"
)

// This file counts every entry toward its template, and relates the templates of one stream to each other.

// template adds what is particular to an application to a template of package logdigest.
type template struct {
	*logdigest.Template[*template]
	stream *stream
	// isOfClient is set if a Kafka client wrote the entries. isChatter is also set for any other routine account of a rebalance.
	isOfClient, isChatter bool
	series                []series
	// before is the application's line that has preceded most of the entries which may begin a run of the process.
	before predecessor
	// silence is the sum of the pauses in the log before the entries.
	silence int64
	// lastEntry is the number of the latest entry in its stream.
	lastEntry int64
}

// predecessor is the result of a majority vote. Its burst counts only the occurrences since it took the lead.
type predecessor struct {
	logdigest.Burst
	hash  uint64
	line  []byte
	votes int
}

// sequence is the state that a stream needs to relate an entry to the earlier ones.
type sequence struct {
	// opening is the template of the first entry with a timestamp. An export may begin with a heading.
	opening logdigest.Key
	// lastOfApplication is the template of the latest entry that no Kafka client wrote, and lastOfApplicationAt is its time.
	lastOfApplication   *template
	lastOfApplicationAt int64
	previousAt          logline.Time
}

const (
	// These are in bytes.
	templateCost, seriesCost = 150, 1000
	// restartSilence is the least time that a process needs to exit and to start again, in milliseconds.
	restartSilence = 200
)

func (t *template) charge(size int) { t.stream.templates.Charge(t.Template, size) }

// addToTemplate counts the entry that has just ended.
func (s *stream) addToTemplate() {
	e := &s.entry
	counted := s.templates.Add(&e.Entry, logdigest.Clock{Source: s.number, Form: e.at.Form, IsBound: e.isBound}, e.at.At)
	if counted == nil {
		return
	}
	if counted.Extra == nil {
		counted.Extra = s.newTemplate(counted)
	}
	t := counted.Extra
	e.template = t.Hash
	if s.isPlain {
		return
	}
	if s.opening == (logdigest.Key{}) && !e.isBound {
		s.opening = t.Key
	}
	s.notePredecessor(t)
	t.lastEntry = s.entries
	numbers := s.templates.Numbers()
	for i := 0; i < len(numbers) && !t.isOfClient && !t.IsBound; i++ {
		t.addNumber(&numbers[i], e.at.At)
	}
	if !t.isOfClient {
		s.lastOfApplication, s.lastOfApplicationAt = t, e.at.At
	}
}

func (s *stream) newTemplate(counted *logdigest.Template[*template]) *template {
	t := &template{Template: counted, stream: s}
	t.isOfClient = s.entry.marks&(ofClient|joins) != 0 || logentry.HasAny(s.entry.Header, clientLoggers) || logentry.StartsWith(t.Line, saramaComponents...)
	t.isChatter = t.isOfClient || t.Level < logline.Warn && s.isAboutMembership(t.Line)
	t.charge(templateCost)
	return t
}

func (s *stream) notePredecessor(t *template) {
	at, silence := s.entry.at, int64(0)
	if at.Form == s.previousAt.Form {
		silence = max(0, at.At-s.previousAt.At)
	}
	s.previousAt = at
	if t.lastEntry > 0 { // the first entry may follow a long, healthy silence
		t.silence += silence
	}
	last, p := s.lastOfApplication, &t.before
	mayBeginRun := t.Key == s.opening || silence >= restartSilence
	followsOther := last != nil && last != t && last.Form == t.Form
	if !mayBeginRun || !followsOther || last.lastEntry < t.lastEntry {
		return
	}
	if p.votes == 0 && p.hash != last.Hash {
		p.hash, p.Burst = last.Hash, logdigest.Burst{}
	}
	if p.hash != last.Hash {
		p.votes--
		return
	}
	p.votes++
	p.Merge(logdigest.Once(s.lastOfApplicationAt))
	p.line = s.templates.Keep(t.Template, p.line, last.Line)
}

var (
	// clientLoggers holds parts of the logger names of Kafka clients and their frameworks.
	clientLoggers = bytes.Fields([]byte("apache.kafka. o.a.kafka. o.a.k. springframework.kafka. o.s.k. aiokafka. :kafka. [sarama] [Sarama]"))
	// saramaComponents begin the lines of sarama, whose logger need not have a name.
	saramaComponents = []string{"client/", "consumer/", "consumergroup/"}
	// membershipWords holds the folded words with which any client describes its routine in a group. They affect only the ranking.
	membershipWords = bytes.Fields([]byte("rebalanc coordinator heartbeat assign revok joingroup joininggroup syncgroup leavegroup " +
		"leavinggroup groupsession generation broker"))
)

func (l *Logs) isAboutMembership(line []byte) bool {
	l.folded = logentry.AppendFolded(l.folded[:0], line)
	return logentry.HasAny(l.folded, membershipWords)
}
