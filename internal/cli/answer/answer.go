// Package answer holds the results of the commands that query a cluster. Each result wraps types of package web/api,
// prints itself as text, and is also the value behind the JSON and YAML output.
//
// Text output puts the conclusion first and the evidence second. In every format, Lacking reports separately what a
// result is missing.
package answer

import (
	"errors"
	"fmt"
	"time"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// Scope describes how complete and how current a result is.
type Scope struct {
	Missing    []api.Missing    `json:"missing"`
	Loading    []api.Loading    `json:"loading,omitempty"`
	NotCurrent []api.NotCurrent `json:"notCurrent,omitempty"`
	// PolledMetadata is set if the result is based on polled metadata.
	PolledMetadata *api.Polled `json:"polledMetadata,omitempty"`
	// Committed is false for results from files, whose last records may not be committed. It is omitted for results
	// from sidecars, which only read committed records.
	Committed *bool `json:"committed,omitempty"`
	// CompleteSince is the time before which the history may be incomplete. It is omitted if nothing is missing, and
	// for results that do not depend on older history.
	CompleteSince *api.Time `json:"completeSince,omitempty"`
	// WatchedSince is as in api.Coverage, for a list of incidents.
	WatchedSince *api.Time `json:"watchedSince,omitempty"`
	// From is the start of the requested period, or zero if the period is unbounded.
	From time.Time `json:"-"`
}

// NewScope returns the scope of a result with completeness c. files is true if the result was read from log files
// instead of from sidecars.
func NewScope(c *api.Completeness, files bool) Scope {
	s := Scope{Missing: c.Missing, Loading: c.Loading, NotCurrent: c.NotCurrent, PolledMetadata: c.PolledMetadata}
	if s.Missing == nil {
		s.Missing = []api.Missing{}
	}
	if files {
		s.Committed = new(bool)
	}
	return s
}

// Lacking returns an error with the exit code Incomplete and one line for each gap in the result. It returns nil if the
// result has no gaps.
func (s *Scope) Lacking() error {
	errs := []error{notCurrentError(s.NotCurrent)}
	for i := range s.Missing {
		if m := &s.Missing[i]; !m.Covered {
			errs = append(errs, cli.Errorf(cli.Incomplete, "incomplete: %s", missingText(m)))
		}
	}
	if len(s.Loading) > 0 && len(s.NotCurrent) == 0 {
		errs = append(errs, cli.Errorf(cli.Incomplete, "incomplete: %s; some groups may be missing, so try again later",
			loadingText(s.Loading)))
	}
	return errors.Join(errs...)
}

// Partial reports whether the result may be incomplete, because a sidecar is missing, a partition is still loading, or
// some data is not current.
func (s *Scope) Partial() bool { return len(s.Missing)+len(s.Loading)+len(s.NotCurrent) > 0 }

// none returns the phrase for an empty result, such as "no events". If the result is partial or polled, it appends the
// areKnown argument to the phrase, because unreported items may still exist.
func (s *Scope) none(things, areKnown string) string {
	if s.Partial() || s.PolledMetadata != nil || s.predatesHistory() {
		things += areKnown
	}
	return "no " + things
}

// predatesHistory reports whether the requested period starts before the history is complete.
func (s *Scope) predatesHistory() bool {
	return s.CompleteSince != nil && s.From.Before(time.UnixMilli(int64(*s.CompleteSince)))
}

// historyNote prints how far back the history is complete, if it does not cover the requested period.
func (s *Scope) historyNote(t *display.Text) {
	if s.predatesHistory() {
		t.Printf("\n%s\n", t.Dim("events before "+t.Format(int64(*s.CompleteSince))+" may be missing from the history"))
	}
	if since := s.WatchedSince; since != nil && s.From.Before(time.UnixMilli(int64(*since))) {
		t.Printf("\n%s\n", t.Dim("kraftside's own records begin at "+t.Format(int64(*since))+", so earlier incidents may be missing"))
	}
}

func missingText(m *api.Missing) string {
	switch {
	case m.Broker == kafka.NoNode:
		return m.Error // the error names the sidecar
	case m.Host == "":
		return fmt.Sprintf("broker %d: %s", m.Broker, m.Error)
	}
	return fmt.Sprintf("broker %d at %s: %s", m.Broker, m.Host, m.Error)
}

// loadingText returns a summary of the __consumer_offsets partitions that are still loading.
func loadingText(loading []api.Loading) string {
	percent := 0
	var longest *int64
	for _, l := range loading {
		percent += l.Percent
		if l.RemainingMs != nil && (longest == nil || *l.RemainingMs > *longest) {
			longest = l.RemainingMs
		}
	}
	which, verb := humanize.Count(len(loading), "partition"), "are"
	if len(loading) == 1 {
		verb = "is"
	}
	text := fmt.Sprintf("%s of %s %s loading, %d%% read", which, kafka.OffsetsTopic, verb, percent/len(loading))
	if longest != nil {
		text += ", about " + humanize.Millis(*longest) + " left"
	}
	return text
}
