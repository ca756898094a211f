// Package serverlog reads saved or piped application logs of brokers for explain, and determines their time zones.
package serverlog

import (
	"fmt"
	"io"
	"slices"

	"github.com/kraftside/kraftside/internal/logs/brokerlog"
	"github.com/kraftside/kraftside/internal/logs/unwrap"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// File holds what one log says about a group.
type File struct {
	name, group string
	isText      bool
	counts      brokerlog.Counts
	// zoned holds the events whose time is known, and local those with a wall clock time.
	zoned, local *brokerlog.Log
	// ownEpochs and otherEpochs hold the latest epochs with a wall clock time, of the group and of other groups.
	ownEpochs, otherEpochs []brokerlog.Event
}

// These limit File.ownEpochs and File.otherEpochs. Each other group costs a request.
const maxOwnEpochs, maxOtherEpochs = 20, 5

// Read reads the text of a log. It returns what it has read even after an error.
func Read(name string, text io.Reader, group string) (*File, error) {
	f := &File{name: name, group: group, zoned: brokerlog.NewLog(nil), local: brokerlog.NewLog(nil)}
	if text, f.isText = unwrap.Text(text); !f.isText {
		return f, nil
	}
	lines := brokerlog.Lines{Parser: &brokerlog.Parser{Emit: f.add}}
	_, err := io.Copy(&lines, text)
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

// Notes returns remarks on logs that contribute nothing or are poorly understood. Most logs in a server's directory never mention a group.
func Notes(files []*File) (all []string) {
	if !slices.ContainsFunc(files, func(f *File) bool { return f.counts.Total() > 0 }) {
		return []string{files[0].name + " has no lines of a group coordinator or an authorizer; pass server.log, kafka-authorizer.log or the " +
			"broker's output, as UTF-8 text with LF or CRLF line endings, which may be gzipped"}
	}
	for _, f := range files {
		if c := f.counts; !c.MostlyRecognized() {
			all = append(all, fmt.Sprintf("%d of %s of the group coordinator in %s have an unknown layout or wording, and were skipped",
				c.Unrecognized, humanize.Count(int(c.Total()), "line"), f.name))
		}
	}
	return all
}

// Unread returns an escaped clause for each file if none is text. A server's directory has binary files beside its logs.
func Unread(files []*File) (all []string) {
	for _, f := range files {
		if f.isText {
			return nil
		}
		all = append(all, humanize.Escape(f.name)+" could not be read, because it is not text with LF or CRLF line endings")
	}
	return all
}
