package brokerlog

import (
	"cmp"
	"container/list"
	"slices"
	"strings"
	"sync"

	"github.com/kraftside/kraftside/internal/platform/sorting"
)

// These limit what a Log retains. Events that repeat have their own budget, so that a flood of denials evicts nothing else.
// Failed authentications have a third, because anyone who can reach the broker can cause them.
const (
	maxEventBytes, maxEventsPerGroup     = 8 << 20, 1024
	maxRepeatBytes, maxRepeatsPerSubject = 1 << 20, 16
	maxHostBytes                         = 512 << 10
)

// Log retains the latest events of the groups and topics that were last mentioned. It is safe for concurrent use. A nil Log
// stands for the absence of the source, and has no events.
type Log struct {
	mu                     sync.Mutex
	events, repeats, hosts pool
	base                   *Log
	// Templates is used only in the Log that follows a server.
	Templates Templates
}

// NewLog returns a Log that also has the events of base, which may be nil.
func NewLog(base *Log) *Log {
	return &Log{
		events:  pool{maxBytes: maxEventBytes, maxEvents: maxEventsPerGroup, subjects: make(map[subject]*list.Element)},
		repeats: pool{maxBytes: maxRepeatBytes, maxEvents: maxRepeatsPerSubject, subjects: make(map[subject]*list.Element)},
		hosts:   pool{maxBytes: maxHostBytes, maxEvents: maxRepeatsPerSubject, subjects: make(map[subject]*list.Element)},
		base:    base,
	}
}

// Add retains a copy of an event, whose time must not be local.
func (l *Log) Add(e *Event) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case e.Kind == AuthenticationFailed:
		l.hosts.add(subject{host: e.Host}, e)
	case e.Kind.repeats():
		l.repeats.add(subject{group: e.Group, topic: e.Topic}, e)
	case e.Kind != EpochReached:
		l.events.add(subject{group: e.Group, topic: e.Topic}, e)
	}
}

// Of returns the events of a group and of the given topics or partitions (TOPIC-PARTITION), oldest first.
func (l *Log) Of(group string, topics ...string) []Event {
	if l == nil {
		return nil
	}
	all := l.base.Of(group, topics...)
	l.mu.Lock()
	defer l.mu.Unlock()
	all = append(append(all, l.events.of(subject{group: group})...), l.repeats.of(subject{group: group})...)
	for _, name := range topics {
		all = append(all, l.repeats.of(subject{topic: name})...)
	}
	sorting.StableFunc(all, byTime)
	return all
}

// OfHosts returns the failed authentications of the given addresses, which have no leading slash, oldest first.
func (l *Log) OfHosts(hosts ...string) []Event {
	if l == nil {
		return nil
	}
	all := l.base.OfHosts(hosts...)
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, address := range hosts {
		all = append(all, l.hosts.of(subject{host: address})...)
	}
	sorting.StableFunc(all, byTime)
	return all
}

// Select returns the results of both Of and OfHosts, oldest first.
func (l *Log) Select(group string, topics, hosts []string) []Event {
	all := append(l.Of(group, topics...), l.OfHosts(hosts...)...)
	sorting.StableFunc(all, byTime)
	return all
}

// DeniedGroups returns the denials of any group that began in a period, oldest first.
func (l *Log) DeniedGroups(from, until int64) []Event {
	if l == nil {
		return nil
	}
	all := l.base.DeniedGroups(from, until)
	l.mu.Lock()
	defer l.mu.Unlock()
	for s := range l.repeats.subjects {
		for _, e := range l.repeats.of(s) {
			if isOfGroup := e.Kind == Denied && e.Topic == ""; isOfGroup && from <= e.Since && e.Since <= until {
				all = append(all, e)
			}
		}
	}
	sorting.StableFunc(all, byTime)
	return all
}

// Topics returns the topics and partitions that have events, sorted.
func (l *Log) Topics() []string { return l.names(func(s subject) string { return s.topic }) }

// Hosts returns the addresses that have failed authentications, sorted.
func (l *Log) Hosts() []string { return l.names(func(s subject) string { return s.host }) }

func (l *Log) names(of func(subject) string) []string {
	if l == nil {
		return nil
	}
	names := l.base.names(of)
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, p := range []*pool{&l.repeats, &l.hosts} {
		for s := range p.subjects {
			if name := of(s); name != "" {
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func byTime(a, b Event) int { return cmp.Compare(a.At, b.At) }

type subject struct{ group, topic, host string }

// history holds the events of one subject, oldest first.
type history struct {
	subject
	events []Event
}

// pool holds histories within a budget, and evicts from the one that was least recently added to.
type pool struct {
	maxBytes, maxEvents int
	bytes               int
	subjects            map[subject]*list.Element
	order               list.List // of *history, most recent first
}

func (p *pool) of(s subject) []Event {
	if found := p.subjects[s]; found != nil {
		return found.Value.(*history).events
	}
	return nil
}

func (p *pool) add(s subject, e *Event) {
	element := p.subjects[s]
	if element == nil {
		s = subject{strings.Clone(s.group), strings.Clone(s.topic), strings.Clone(s.host)}
		element = p.order.PushFront(&history{subject: s})
		p.subjects[s] = element
	}
	p.order.MoveToFront(element)
	h := element.Value.(*history)
	if isMerged := e.Kind.repeats() && p.extend(h, e); !isMerged {
		p.insert(h, e)
	}
	if len(h.events) > p.maxEvents {
		p.dropOldest(element)
	}
	for p.bytes > p.maxBytes {
		p.dropOldest(p.order.Back())
	}
}

func (p *pool) insert(h *history, e *Event) {
	kept := e.bounded()
	if e.Kind.repeats() {
		kept.Since = cmp.Or(kept.Since, kept.At)
	}
	at := len(h.events)
	for at > 0 && h.events[at-1].At > kept.At {
		at--
	}
	h.events, p.bytes = slices.Insert(h.events, at, kept), p.bytes+kept.size()
}

// pauseBetweenRepeats is the time without an occurrence after which an event counts as starting again.
const pauseBetweenRepeats = 10 * 60 * 1000

// extend merges e into an earlier occurrence of the same event, and reports whether there is one.
func (p *pool) extend(h *history, e *Event) bool {
	for i := range h.events {
		o := &h.events[i]
		sameClient := o.Principal == e.Principal && o.Host == e.Host && o.Instance == e.Instance
		isAdjacent := e.At <= o.At+pauseBetweenRepeats && e.At >= o.Since-pauseBetweenRepeats
		if o.Kind == e.Kind && o.Operation == e.Operation && o.Reason == e.Reason && sameClient && isAdjacent {
			if e.At >= o.At && len(e.Line) <= maxText { // an answer quotes Line with the time At
				p.bytes += len(e.Line) - len(o.Line)
				o.Line = e.Line
			}
			o.Since, o.At = min(o.Since, cmp.Or(e.Since, e.At)), max(o.At, e.At)
			if i+1 < len(h.events) {
				sorting.StableFunc(h.events, byTime)
			}
			return true
		}
	}
	return false
}

func (p *pool) dropOldest(element *list.Element) {
	h := element.Value.(*history)
	p.bytes -= h.events[0].size()
	if h.events[0], h.events = (Event{}), h.events[1:]; len(h.events) == 0 {
		delete(p.subjects, h.subject)
		p.order.Remove(element)
	}
}
