package applog

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	facts "github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/internal/logs/logdigest"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// notes writes Report.Notes.
type notes struct {
	*Result
	clock    humanize.Clock
	withText bool
	zoneFlag string
	// namesCause is set if the files have explained the problem, so that their gaps no longer matter.
	namesCause bool
}

// ownLogs returns the streams that have entries and may be the group's.
func (n *notes) ownLogs() []*stream {
	return slices.DeleteFunc(slices.Clone(n.logs.streams), func(s *stream) bool { return s.isForeign() || s.isOnlyDump() })
}

func (n *notes) list() []string {
	all := []string{}
	all = append(all, n.aboutAssumedZones()...)
	for _, f := range n.logs.files {
		all = append(all, n.aboutFile(f), n.aboutUnread(f))
	}
	for i := 0; i < len(n.logs.streams) && !n.logs.isPlain; i++ {
		all = append(all, n.aboutDump(n.logs.streams[i]))
	}
	all = append(all, cmp.Or(n.aboutOwner(), n.aboutNewGroup(), n.aboutCoverage()))
	all = slices.Compact(slices.DeleteFunc(all, func(note string) bool { return note == "" }))
	return all[max(0, len(all)-maxNotes):]
}

func (n *notes) aboutFile(f *file) string {
	name := humanize.Escape(f.name)
	switch {
	case f.IsBinary:
		return name + " is not UTF-8 text with LF or CRLF line endings. Pass a log or a thread dump, " +
			"which may be gzipped or in a zip or tar archive."
	case !slices.ContainsFunc(n.logs.streams, func(s *stream) bool { return s.file == f && (s.entries > 0 || s.isReal) }):
		return name + " is empty."
	case n.zones[f] == zoneOverridesFlag && n.hasEntries(f):
		return fmt.Sprintf("%s was ignored for %s, whose joins match the cluster's only in %s.", n.zoneFlag, name, f.zoneName())
	}
	return ""
}

func (f *file) zoneName() string { return time.UnixMilli(f.savedAt).In(f.zone).Format("UTC-07:00") }

func (n *notes) hasEntries(f *file) bool {
	return slices.ContainsFunc(n.ownLogs(), func(s *stream) bool { return s.file == f })
}

// aboutAssumedZones returns one note for each zone that was only assumed, because an archive can have many files.
func (n *notes) aboutAssumedZones() (all []string) {
	namesByZone := make(map[string][]string)
	for _, f := range n.logs.files {
		if n.zones[f] == zoneIsAssumed && n.hasEntries(f) {
			zone := strings.TrimSuffix(f.zoneName(), "+00:00")
			namesByZone[zone] = append(namesByZone[zone], humanize.Escape(f.name))
		}
	}
	for _, zone := range slices.Sorted(maps.Keys(namesByZone)) {
		names := humanize.And(humanize.Limit(slices.Compact(namesByZone[zone]), 2))
		all = append(all, fmt.Sprintf("The times in %s were read as %s. If that is wrong, add %s.", names, zone, n.zoneFlag))
	}
	return all
}

// aboutUnread says if a file may hold evidence that was not used.
func (n *notes) aboutUnread(f *file) string {
	name := humanize.Escape(f.name)
	switch {
	case f.IsCut:
		return fmt.Sprintf("%s starts with its newest line, and is too large to sort. Only its first %d lines were read.", name, f.lines)
	case f.IsUnsorted && f.stepsBack:
		return name + " is not in order of time, and is too large to sort, so a cause may have been missed. Pass a shorter period."
	case n.namesCause:
		return ""
	case f.LacksMessages:
		return name + " is a table without a column such as message, so it was read as text. Export the messages too, or rename their column."
	case !f.isMostlyOpaque():
		return ""
	}
	note := fmt.Sprintf("Errors in %s may have been missed: no timestamp or level was recognized in %d of its %s", name,
		f.opaqueLines, humanize.Count(f.lines, "line"))
	// An archive or a pattern can include files that are no logs, such as one with a password, which nothing marks as a secret.
	if isChosen := len(n.logs.files) == 1; n.withText && isChosen {
		return note + ", such as: " + quote(f.opaqueSample)
	}
	return note + "."
}

func (n *notes) aboutDump(s *stream) string {
	probable, _ := s.dumpTime()
	switch name := sourceName(s, n.withText); {
	case !s.isReal || s.isForeign():
		return ""
	case s.isForeignDump():
		return fmt.Sprintf("The thread dump in %s was ignored, because it is from %s.", name, n.foreign("group", s.heartbeatGroups[0]))
	case s.isDumpStale():
		return "The thread dump in " + name + " was ignored, because it is older than the problem or than the consumer's last join."
	case probable < n.logs.onset:
		return fmt.Sprintf("The thread dump in %s is dated %s, before the problem began. If its zone is another, add --client-log-zone.", name,
			n.clock.Second(probable))
	case len(s.consumerStates()) == 0:
		return "No consumer's thread was recognized in " + name + "."
	}
	return ""
}

func (n *notes) foreign(noun, name string) string {
	if !n.withText {
		return "another " + noun
	}
	return noun + " " + named(name)
}

// aboutOwner says if no log is the one that is needed. Other groups' logs beside the right one are not worth a note.
func (n *notes) aboutOwner() string {
	l, own := n.logs, n.ownLogs()
	if i := slices.IndexFunc(l.streams, func(s *stream) bool { return s.isForeign() }); i >= 0 && len(own) == 0 {
		s := l.streams[i]
		whose := n.foreign("client", s.otherClient) + ", which is not a member"
		if len(s.others) > 0 {
			whose = n.foreign("group", s.others[0].id)
		}
		return fmt.Sprintf("%s was ignored, because it is from %s. Pass %s.", sourceName(s, n.withText), whose, l.wanted())
	}
	if len(own) > 0 && !slices.ContainsFunc(own, (*stream).mayBeNeeded) {
		return fmt.Sprintf("%s is from %s, which owns none of the affected partitions. Pass %s.", sourceName(own[0], n.withText),
			own[0].currentMembers()[0], l.wanted())
	}
	return ""
}

// aboutNewGroup says if the group has no members, and its log continues with another group.
func (n *notes) aboutNewGroup() string {
	for _, o := range n.observations {
		if o.Kind == facts.OtherGroup && o.Since >= n.logs.from() && !n.logs.hasMembers {
			return fmt.Sprintf("From %s on, the log is about %s.", n.clock.Second(o.Since), n.foreign("group", o.other))
		}
	}
	return ""
}

// aboutCoverage says if no log covers the onset.
func (n *notes) aboutCoverage() string {
	l, own, all := n.logs, n.ownLogs(), logdigest.Span{}
	for _, s := range own {
		all.Extend(s.covered())
	}
	if len(own) == 0 || l.onset == 0 || n.namesCause {
		return ""
	}
	name, onset := "The log", n.clock.Second(l.onset)
	hasLaterEntry := slices.ContainsFunc(n.observations, func(o observation) bool { return o.Since == 0 && o.cluster != nil && o.score >= 0 })
	switch {
	case all.First == 0 && slices.ContainsFunc(l.files, (*file).isMostlyOpaque): // another note says more
	case all.First == 0:
		return name + " has no timestamps, so its errors may be old. kubectl logs --timestamps adds them."
	case !l.knowsOnset:
	case all.Last < l.from() && !hasLaterEntry:
		return fmt.Sprintf("%s ends at %s, and the problem began at about %s. If it is not current, pass %s.", name,
			n.clock.Second(all.Last), onset, l.wanted())
	case all.First > l.onset+logdigest.Lead:
		return fmt.Sprintf("%s begins at %s, but the problem began at about %s.", name, n.clock.Second(all.First), onset)
	}
	return ""
}

// Unread returns an escaped clause for each file that was skipped, or read only in part. Binary files beside logs do not count.
func (r *Result) Unread() (all []string) {
	hasText := slices.ContainsFunc(r.logs.files, func(f *file) bool { return !f.IsBinary })
	// Without a phrase to search for, nothing is found in lines that have neither a time nor a level.
	isUnderstood := !r.logs.isPlain || slices.ContainsFunc(r.logs.files, func(f *file) bool { return !f.IsBinary && !f.isMostlyOpaque() })
	for _, f := range r.logs.files {
		switch name := humanize.Escape(f.name); {
		case f.IsBinary && !hasText:
			all = append(all, name+" could not be read, because it is not text with LF or CRLF line endings")
		case !f.IsBinary && !isUnderstood:
			all = append(all, "most lines of "+name+" have neither a timestamp nor a level")
		case f.IsCut:
			all = append(all, "only the newest lines of "+name+" could be read")
		}
	}
	return all
}
