package alerts

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/kraftside/kraftside/kafka"
)

// This file judges what the receivers of TestDelivery get. It reads none of the sidecars' state.

// These are the reasons for a repeated message in the Delivery section of docs/notifications.md.
const (
	lostResponse = "repeated: the response was lost"
	lostRecord   = "repeated: the record was lost with a store"
	cutOff       = "repeated: no sidecar with the record was reachable"
	handoverRace = "repeated: two sidecars sent it during a handover"
)

const (
	outagesCount = "outages"
	// exchangeTime is how long a sidecar may take to learn what a reachable peer knows.
	exchangeTime = 3 * fleetStep
	// handoverTime is how long two sidecars may both consider themselves the sender after their roles have changed.
	handoverTime = 30 * time.Second
)

// injectedOutage is one outage of a group or a broker.
type injectedOutage struct {
	subject     string
	began       time.Time
	hasEnded    bool
	deliverable time.Duration
	disturbedAt time.Time // when it last could not be delivered

	numPages int
	// isAcknowledged is set once a sidecar has received the response to a page.
	isAcknowledged bool
	// knownSince holds since when each sidecar could know of that page, if sidecars exchanged records whenever they can. isStored is set
	// for those that have had a writable disk since.
	knownSince map[kafka.NodeID]time.Time
	isStored   map[kafka.NodeID]bool
	wasLost    bool // a sidecar has lost that knowledge
	// pagedBy sent the last page at pagedAt. mayBeUncopied is set if it lost its record before every peer must have copied it.
	pagedBy       kafka.NodeID
	pagedAt       time.Time
	mayBeUncopied bool
}

type ledger struct {
	started time.Time
	members []*member
	outages []*injectedOutage
	// open holds, by subject, the outage for which the webhook has an open alert. endsAt holds when Alertmanager's alert ends.
	open   map[string]*injectedOutage
	endsAt map[string]time.Time
	// rolesChangedAt is when a sidecar last stopped, started, or lost or regained its peers, or when the coordinator moved.
	rolesChangedAt time.Time

	counts             map[string]int
	events, violations []string
}

func newLedger() *ledger {
	return &ledger{
		started: time.Now(), open: make(map[string]*injectedOutage), endsAt: make(map[string]time.Time), counts: make(map[string]int),
	}
}

func (l *ledger) note(format string, args ...any) {
	l.events = append(l.events, fmt.Sprintf("%9v ", time.Since(l.started).Round(time.Second))+fmt.Sprintf(format, args...))
}

func (l *ledger) violate(kind, subject string) {
	l.note("VIOLATION: %s: %s", kind, subject)
	l.violations = append(l.violations, l.events[len(l.events)-1])
	l.counts["violations: "+kind]++
}

func (l *ledger) ongoing() []*injectedOutage {
	return slices.DeleteFunc(slices.Clone(l.outages), func(o *injectedOutage) bool { return o.hasEnded })
}

func (l *ledger) begin(subject string) {
	l.note("the outage of %s begins", subject)
	l.counts[outagesCount]++
	l.outages = append(l.outages, &injectedOutage{
		subject: subject, began: time.Now(), knownSince: make(map[kafka.NodeID]time.Time), isStored: make(map[kafka.NodeID]bool),
	})
}

func (l *ledger) end(o *injectedOutage) {
	o.hasEnded = true
	l.note("the outage of %s ends", o.subject)
	switch {
	case l.open[o.subject] != nil:
	case o.numPages == 0:
		l.violate("not delivered to the webhook", o.subject)
	default:
		l.violate("closed at the webhook while it lasted", o.subject)
	}
	if !l.endsAt[o.subject].After(time.Now()) {
		l.violate("not firing in Alertmanager", o.subject)
	}
}

func (l *ledger) checkNothingIsOpen() {
	for _, subject := range fleetSubjects {
		switch o := l.open[subject]; {
		case o == nil:
		case o.wasLost && len(o.knownSince) == 0, o.mayBeUncopied:
			l.counts["never resolved: every record was lost"]++
		default:
			l.violate("never resolved at the webhook", subject)
		}
	}
}

// canLearn reports whether a sidecar reaches a peer that could know of an outage's page.
func (l *ledger) canLearn(o *injectedOutage, m *member) bool {
	return slices.ContainsFunc(l.members, func(peer *member) bool { return m.reaches(peer) && !o.knownSince[peer.id].IsZero() })
}

// spread passes the knowledge of each page to the reachable peers, and to the writable disks.
func (l *ledger) spread() {
	for _, o := range l.outages {
		for _, m := range l.members {
			if l.canLearn(o, m) && o.knownSince[m.id].IsZero() {
				o.knownSince[m.id] = time.Now()
			}
			if since := o.knownSince[m.id]; !since.IsZero() && time.Since(since) >= fleetStep && m.notifier != nil && !m.isUnwritable {
				o.isStored[m.id] = true
			}
		}
	}
}

func (l *ledger) crash(id kafka.NodeID, losesStore bool) {
	for _, o := range l.outages {
		if !o.knownSince[id].IsZero() && (losesStore || !o.isStored[id]) {
			delete(o.knownSince, id)
			o.isStored[id], o.wasLost = false, true
			o.mayBeUncopied = o.mayBeUncopied || id == o.pagedBy && time.Since(o.pagedAt) <= quietExchange
		}
	}
}

// receive judges a message that the webhook has accepted.
func (l *ledger) receive(sender kafka.NodeID, body []byte, isAcknowledged bool) {
	var m struct {
		Status, Severity, Kind, Group, Broker string
		StartsAt                              time.Time
	}
	if err := json.Unmarshal(body, &m); err != nil {
		l.violate("invalid message", err.Error())
	}
	subject := m.Group + m.Broker
	l.note("    sidecar %d delivers %s %s %s of %s, since %v", sender, m.Status, m.Severity, m.Kind, subject, m.StartsAt.Sub(l.started))
	if m.Status == "resolved" {
		delete(l.open, subject)
		return
	}
	if m.Kind == "brokerFlapping" { // it starts with the first of several outages, but pages for the latest
		m.StartsAt = time.Now()
	}
	var o *injectedOutage
	for _, candidate := range l.outages {
		if candidate.subject == subject && candidate.began.Before(m.StartsAt.Add(time.Minute)) {
			o = candidate
		}
	}
	if o == nil {
		l.violate("page without an outage", subject)
		return
	}
	if l.open[subject], o.numPages = o, o.numPages+1; o.numPages > 1 {
		if reason := l.reasonToRepeat(o, sender); reason != "" {
			l.counts[reason]++
		} else {
			l.violate("repeated without a reason", subject)
		}
	}
	if isAcknowledged {
		o.pagedBy, o.pagedAt, o.mayBeUncopied = sender, time.Now(), false
		o.isAcknowledged = true
		if o.knownSince[sender].IsZero() {
			o.knownSince[sender] = time.Now().Add(-exchangeTime)
		}
	}
}

// reasonToRepeat returns why a sender cannot know that an outage has paged, or "" if it should know.
func (l *ledger) reasonToRepeat(o *injectedOutage, sender kafka.NodeID) string {
	since := o.knownSince[sender]
	isHandover := time.Since(l.rolesChangedAt) < handoverTime
	switch {
	case !o.isAcknowledged:
		return lostResponse
	case o.wasLost && len(o.knownSince) == 0, o.mayBeUncopied:
		return lostRecord
	case since.IsZero() && !l.canLearn(o, l.members[sender-1]):
		return cutOff
	case isHandover && (since.IsZero() || time.Since(since) < exchangeTime):
		return handoverRace
	}
	return ""
}

// receiveAlerts records a post that Alertmanager has accepted.
func (l *ledger) receiveAlerts(body []byte) {
	var alerts []struct {
		Labels map[string]string
		EndsAt time.Time
	}
	if err := json.Unmarshal(body, &alerts); err != nil {
		l.violate("invalid message", err.Error())
	}
	for _, a := range alerts {
		l.endsAt[a.Labels["group"]+a.Labels["broker"]] = a.EndsAt
	}
}
