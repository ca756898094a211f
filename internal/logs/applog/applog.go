// Package applog reads a consumer application's logs and thread dumps, in one pass and with bounded memory. It yields typed facts
// for an instance's diagnosis, and quotes that stay on the user's machine. docs/client-log.md describes what it recognizes.
//
// A file holds streams, one per process. A stream's lines are folded into entries, and similar errors into clusters. Every entry
// also counts toward its template. Times are kept as they are written until all input is read, because the zone is only known then. They
// are Unix milliseconds.
//
// explain queries the group, reads the files for its members and stalled offsets, and queries it again with the facts. They
// answer a hypothesis's Reported question, for that request only. A finding returns the number of the event that it rests on, and
// the command adds the quote. Package unwrap first turns archives, exports and prefixed text into the application's own lines,
// oldest first, so this package knows only that form.
package applog

import (
	"io"
	"slices"
	"sync"
	"time"

	"github.com/kraftside/kraftside/internal/logs/logdigest"
	"github.com/kraftside/kraftside/internal/logs/logline"
	"github.com/kraftside/kraftside/internal/logs/unwrap"
	"github.com/kraftside/kraftside/kafka"
)

const (
	second = 1000
	minute = 60 * second
)

// maxStreams bounds the memory. Further sources share one stream.
const maxStreams = 1000

// Logs collects what some files say about a Subject.
type Logs struct {
	*Subject
	files   []*file
	streams []*stream
	clusterSet
	templates   logdigest.Table[*template]
	threadCount int
	// consumerThreads holds the names of the threads that have logged as a consumer of the group.
	consumerThreads []string
	// namedGroups holds the groups that the files name, if the subject has none.
	namedGroups []string

	unwrapper             unwrap.Reader
	parser, nested        logline.Parser
	folded, lower, fields []byte
}

// file is one input.
type file struct {
	name, unrotated string
	// savedAt is the latest time that the file can cover.
	savedAt int64
	streams map[string]*stream
	latest  *stream
	// votes counts the joins that match their record in each time zone, by its offset.
	votes map[int64]int
	zone  *time.Location
	// isZoneCertain is set if the zone is from joins or from the user.
	isZoneCertain bool
	unwrap.Summary
	wrapping
	// isOfPod is set for a container's log. isOfConsumer says that the container runs the group's consumer, and members holds the
	// current members in its pod.
	isOfPod, isOfConsumer bool
	members               []*member
}

var indexOnce sync.Once

// New returns an empty collection.
func New(s *Subject) *Logs {
	indexOnce.Do(indexPhrases)
	l := &Logs{Subject: s, parser: logline.Parser{KeepsFields: true}}
	// The numbers of the replaced templates are lost, so the remaining ones would understate what was usual.
	l.templates.Vary = func(t *logdigest.Template[*template]) { t.Extra.series = nil }
	return l
}

// Read adds a text, which may be the export of a log service. savedAt is when it was last written, or the zero time if that
// is not known. After an error, the part that was read still counts.
func (l *Logs) Read(name string, r io.Reader, savedAt time.Time) error {
	f := l.newFile(name)
	if !savedAt.IsZero() {
		f.savedAt = min(f.savedAt, savedAt.UnixMilli())
	}
	return l.read(f, r)
}

// ReadOfPod adds the log of a container in one of the group's pods, which holds the members with the given IDs. r must not fail.
func (l *Logs) ReadOfPod(name string, r io.Reader, isConsumer bool, memberIDs []string) {
	f := l.newFile(name)
	f.isOfPod, f.isOfConsumer = true, isConsumer
	for _, id := range memberIDs {
		if m := l.members[id]; m != nil {
			f.members = append(f.members, m)
		}
	}
	_ = l.read(f, r)
}

func (l *Logs) newFile(name string) *file {
	return &file{name: name, unrotated: unrotated(name), savedAt: l.now, streams: make(map[string]*stream), votes: make(map[int64]int)}
}

func (l *Logs) read(f *file, r io.Reader) (err error) {
	l.files = append(l.files, f)
	f.Summary, err = l.unwrapper.Read(r, func(line *unwrap.Line) { l.takeLine(f, line) })
	for _, s := range f.streams {
		s.endThread()
		s.endEntry()
	}
	return err
}

func (l *Logs) streamOf(f *file, source []byte) *stream {
	if f.latest != nil && f.latest.source == string(source) {
		return f.latest
	}
	s := f.streams[string(source)]
	if s == nil && (len(l.streams) >= maxStreams || len(source) > maxName) {
		source, s = nil, f.streams[""]
	}
	if s == nil {
		s = &stream{Logs: l, file: f, source: string(source), number: len(l.streams), node: kafka.NoNode}
		s.mentionsGroup, s.joined = f.isOfConsumer || l.namesInstance(source), slices.Clone(f.members)
		f.streams[s.source], l.streams = s, append(l.streams, s)
	}
	f.latest = s
	return s
}
