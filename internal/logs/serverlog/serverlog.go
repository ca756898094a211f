// Package serverlog reads saved or piped application logs of brokers for explain, and determines their time zones.
package serverlog

import (
	"fmt"
	"io"
	"slices"

	"github.com/kraftside/kraftside/internal/logs/brokerlog"
	"github.com/kraftside/kraftside/internal/logs/textlog"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// File holds what one log says about a group.
type File struct {
	name, group string
	counts      brokerlog.Counts
	// zoned holds the events whose time is known, and local those with a wall clock time.
	zoned, local *brokerlog.Log
	// ownEpochs and otherEpochs hold the latest epochs with a wall clock time, of the group and of other groups.
	ownEpochs, otherEpochs []brokerlog.Event
}

// These limit File.ownEpochs and File.otherEpochs. Each other group costs a request.
const maxOwnEpochs, maxOtherEpochs = 20, 5

// Read reads a log as package textlog decodes it. It returns what it has read even after an error.
func Read(name string, r io.Reader, group string) (*File, error) {
	f := &File{name: name, group: group, zoned: brokerlog.NewLog(nil), local: brokerlog.NewLog(nil)}
	lines := brokerlog.Lines{Parser: &brokerlog.Parser{Emit: f.add}}
	text, err := textlog.Decode(r)
	if err == nil {
		_, err = io.Copy(&lines, text)
	}
	lines.Flush()
	f.counts = lines.Counts
	return f, err
}

func (f *File) add(e *brokerlog.Event) {
	keep := func(latest []brokerlog.Event, limit int) []brokerlog.Event {
		return append(slices.Delete(latest, 0, max(0, len(latest)+1-limit)), *e)
	}
	switch isOwn := e.Group == f.group || e.Topic != "" || e.Kind == brokerlog.AuthenticationFailed; {
	case e.Kind == brokerlog.EpochReached && e.IsLocal && isOwn:
		f.ownEpochs = keep(f.ownEpochs, maxOwnEpochs)
	case e.Kind == brokerlog.EpochReached && e.IsLocal:
		f.otherEpochs = keep(f.otherEpochs, maxOtherEpochs)
	case isOwn && e.IsLocal:
		f.local.Add(e)
	case isOwn:
		f.zoned.Add(e)
	}
}

// eventsIn includes the events of every topic and host, because only the sidecar knows which ones the group uses.
func (f *File) eventsIn(l *brokerlog.Log) []brokerlog.Event {
	return l.Select(f.group, l.Topics(), l.Hosts())
}

// Note returns a remark on a log that contributes nothing or is poorly understood, or "".
func (f *File) Note() string {
	switch c := f.counts; {
	case c.Total() == 0:
		return f.name + " has no lines of a group coordinator or an authorizer; pass server.log, kafka-authorizer.log or the broker's output, " +
			"as UTF-8 text with LF or CRLF line endings, which may be gzipped"
	case !c.MostlyRecognized():
		return fmt.Sprintf("%d of %s of the group coordinator in %s have an unknown layout or wording, and were skipped",
			c.Unrecognized, humanize.Count(int(c.Total()), "line"), f.name)
	}
	return ""
}
