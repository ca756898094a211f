package applog

import (
	"path/filepath"
	"time"

	"github.com/kraftside/kraftside/internal/logs/logdigest"
	"github.com/kraftside/kraftside/internal/logs/logentry"
	"github.com/kraftside/kraftside/internal/logs/logline"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
)

// This file turns the streams into digests. That is all that is done with the logs of producers, brokers and controllers.

// NewPlainSubject describes a subject other than a group. No phrase is searched for in its logs.
func NewPlainSubject(now time.Time) *Subject {
	s := NewSubject("", nil, nil, now)
	s.isPlain = true
	return s
}

// notePlain reads the first line of an entry for a subject from NewPlainSubject.
func (s *stream) notePlain(l *logline.Line) {
	if s.node == kafka.NoNode {
		s.node = s.entry.Writer()
	}
	if s.entry.IsTelling() {
		s.entry.ContinueObject(l.Thrown, &s.nested, func(logentry.Role, []byte) {})
	}
}

// Digests returns one digest per process. Their names are escaped.
func (r *Result) Digests() []*logdigest.Digest {
	return r.logs.digests(func(*template) int { return 0 })
}

// Notes returns sentences about the files of a subject from NewPlainSubject. zoneFlag is the flag that sets their time zone.
func (r *Result) Notes(zoneFlag string) []string {
	n := notes{Result: r, clock: humanize.Clock{Zone: time.UTC}, zoneFlag: zoneFlag}
	return n.list()
}

// digests joins the files of one process: those that rotation has split, and the different logs of a server.
func (l *Logs) digests(bias func(*template) int) (all []*logdigest.Digest) {
	type process struct {
		node         kafka.NodeID
		file, source string
	}
	byProcess, ofStream := make(map[process]*logdigest.Digest), make(map[*stream]*logdigest.Digest)
	periods := make(map[string]logdigest.Span)
	for _, s := range l.streams {
		if !s.isOwnLog() {
			continue
		}
		p := process{node: s.writer()}
		if p.node == kafka.NoNode {
			p.file, p.source = s.file.unrotated, s.source
		}
		if byProcess[p] == nil {
			byProcess[p] = &logdigest.Digest{Name: sourceName(s, true), Node: p.node}
			all = append(all, byProcess[p])
		}
		ofStream[s] = byProcess[p]
		ofStream[s].Covered.Extend(s.covered())
		period := periods[s.file.unrotated]
		period.Extend(s.covered())
		periods[s.file.unrotated] = period
	}
	for _, counted := range l.templates.Templates() {
		t := counted.Extra
		if d := ofStream[t.stream]; d != nil {
			row := l.templates.Row(counted, func(at int64) int64 { return t.stream.actual(at, t.Form) })
			row.Bias = bias(t)
			// A server's files begin at different times, so one of them is no baseline for another.
			opensFile := row.Bursts[0].First-periods[t.stream.file.unrotated].First < logdigest.ShortestBaseline
			row.MayBeOlder = row.MayBeOlder || d.Node != kafka.NoNode && opensFile
			d.Rows = append(d.Rows, row)
		}
	}
	return all
}

// writer returns the server that has written the stream. Some logs never say, such as the authorizer's, but the others in their
// directory do.
func (s *stream) writer() kafka.NodeID {
	if s.node != kafka.NoNode || !s.isPlain || s.source != "" {
		return s.node
	}
	found := kafka.NoNode
	for _, other := range s.streams {
		if other.node == kafka.NoNode || filepath.Dir(other.file.name) != filepath.Dir(s.file.name) {
			continue
		}
		if found != kafka.NoNode && found != other.node {
			return kafka.NoNode
		}
		found = other.node
	}
	return found
}
