package api

import (
	"cmp"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/logs/brokerlog"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
)

// BrokerLog holds what the brokers' application logs say about a group. Clients choose parts of these lines, and can forge
// whole lines in a plain text file.
type BrokerLog struct {
	// Events lists the events, newest first. A response about a group has at most 50.
	Events []LogEvent `json:"events"`
}

// LogEvent is what one line of a broker's application log says. Fields that the line lacks are absent.
type LogEvent struct {
	// Kind is rebalanceStarted, memberLeft, sessionExpired, joinTimedOut, syncTimedOut, revokeTimedOut, memberFenced,
	// joinRefused, writeFailed, recordTooLarge, loadFailed, fetchFailed, authenticationFailed or denied.
	Kind string `json:"kind"`
	// At is the time of the line, or of its last repetition.
	At Time `json:"at"`
	// Since is the time of the first occurrence of a refusal, a denial or a failure.
	Since *Time `json:"since,omitempty"`
	// Topic is set if a denial concerns a topic rather than the group. It is TOPIC-PARTITION for loadFailed,
	// fetchFailed, and a writeFailed that concerns a whole partition of __consumer_offsets.
	Topic string `json:"topic,omitempty"`
	// MemberID is the member ID.
	MemberID string `json:"memberId,omitempty"`
	// InstanceID is the group.instance.id of a static member.
	InstanceID string `json:"instanceId,omitempty"`
	// Generation is the generation that a rebalance replaces.
	Generation int32 `json:"generation,omitempty"`
	// Trigger is what started a rebalance: memberJoined, memberRejoined, memberLeft, sessionExpired, syncTimedOut or writeFailed.
	Trigger string `json:"trigger,omitempty"`
	// Reason is the client's reason for joining or leaving (KIP-800), or the coordinator's for a refusal or a failed write.
	// For fetchFailed it is the exception's class name, and for authenticationFailed the broker's error message.
	Reason string `json:"reason,omitempty"`
	// Principal is the principal whose request was denied.
	Principal string `json:"principal,omitempty"`
	// Host is the address from which a denied request or a failed authentication came.
	Host string `json:"host,omitempty"`
	// Operation is the ACL operation that was denied.
	Operation string `json:"operation,omitempty"`
	// Line quotes the message, up to 600 bytes.
	Line string `json:"line"`
}

const maxLogEvents = 50

// NewBrokerLog returns the latest events about a group, its topics and its members' hosts, or nil if v has no broker log.
func NewBrokerLog(v *pipeline.View, group string) *BrokerLog {
	if v.BrokerLog == nil {
		return nil
	}
	return new(BrokerLog).Join(BrokerLogOf(NewBrokerLogQuery(v, group).Select(v.BrokerLog)))
}

// BrokerLogOf converts events, which are ordered oldest first, to their API form.
func BrokerLogOf(events []brokerlog.Event) *BrokerLog {
	l := &BrokerLog{Events: []LogEvent{}}
	for _, e := range slices.Backward(events) {
		l.Events = append(l.Events, LogEvent{
			Kind: string(e.Kind), At: Time(e.At), Since: timeOf(e.Since), Topic: e.Topic, MemberID: e.Member, InstanceID: e.Instance,
			Generation: e.Epoch, Trigger: string(e.Trigger), Reason: e.Reason, Principal: e.Principal, Host: e.Host,
			Operation: e.Operation, Line: e.Line,
		})
	}
	return l
}

// AddTo returns a copy of v that also has the events, which are about the given group.
func (l *BrokerLog) AddTo(v *pipeline.View, group string) *pipeline.View {
	with := *v
	with.BrokerLog = brokerlog.NewLog(v.BrokerLog)
	for _, e := range slices.Backward(l.Events) {
		one := brokerlog.Event{
			Kind: brokerlog.Kind(e.Kind), At: int64(e.At), Since: int64(*cmp.Or(e.Since, new(Time))), Topic: e.Topic,
			Member: e.MemberID, Instance: e.InstanceID, Epoch: e.Generation, Trigger: brokerlog.Kind(e.Trigger), Reason: e.Reason,
			Principal: e.Principal, Host: e.Host, Operation: e.Operation, Line: e.Line,
		}
		if e.namesGroup() {
			one.Group = group
		}
		with.BrokerLog.Add(&one)
	}
	return &with
}

// Join returns the latest events of two logs, each once. Either log may be nil.
func (l *BrokerLog) Join(other *BrokerLog) *BrokerLog {
	if l == nil || other == nil {
		return cmp.Or(l, other)
	}
	all := append(append([]LogEvent{}, l.Events...), other.Events...)
	sorting.StableFunc(all, func(a, b LogEvent) int { return cmp.Or(cmp.Compare(b.At, a.At), cmp.Compare(a.Line, b.Line)) })
	all = slices.CompactFunc(all, func(a, b LogEvent) bool { return a.At == b.At && a.Line == b.Line })
	return &BrokerLog{Events: all[:min(len(all), maxLogEvents)]}
}

// namesGroup reports whether the event is about a group, rather than a topic, a partition or a host.
func (e *LogEvent) namesGroup() bool {
	return e.Topic == "" && e.Kind != string(brokerlog.AuthenticationFailed)
}

// IsRefusal reports whether the event is about something that Kafka refused, which therefore has no record.
func (e *LogEvent) IsRefusal() bool { return e.Since != nil }

// Refusals returns a sentence for each of the latest refusals. l may be nil.
func (l *BrokerLog) Refusals() (sentences []string) {
	for _, e := range cmp.Or(l, new(BrokerLog)).Events {
		if e.IsRefusal() && e.namesGroup() && len(sentences) < humanize.MaxListed {
			sentences = append(sentences, "At "+time.UnixMilli(int64(e.At)).UTC().Format(time.RFC3339)+", the broker logged: "+humanize.Name(e.Line))
		}
	}
	return sentences
}

// AddsTo reports whether the event says something that a group's rebalances, which are ordered newest first, do not.
func (e *LogEvent) AddsTo(rebalances []Rebalance) bool {
	return e.IsRefusal() || len(rebalances) == 0 || rebalances[0].Polled != nil || e.At > rebalances[0].StartedAt+recordDelay
}

// recordDelay is how long after its record a line may be written, in milliseconds.
const recordDelay = 1000

// loggedCauses lists the candidate causes that the broker's log can support.
var loggedCauses = []string{
	"accessRevoked", "credentialChanged", "coordinatorFault", "fetchErrors", "joinRefused", "groupRecordTooLarge", "sessionTimeout",
	"slowProcessing", "membersRestart",
}

// NeedsBrokerLog reports whether the broker's log could settle the cause of a rebalance or of a finding. d may be nil.
func NeedsBrokerLog(rebalances []Rebalance, d *Diagnosis) bool {
	for _, f := range cmp.Or(d, new(Diagnosis)).Findings {
		isLogged := func(cause string) bool { return slices.Contains(loggedCauses, cause) }
		if f.Differential != nil && slices.ContainsFunc(f.Differential.Suspects, isLogged) {
			return true
		}
	}
	return slices.ContainsFunc(rebalances, func(r Rebalance) bool {
		if len(r.Causes) == 0 || r.Causes[0].Confidence == string(rebalance.Certain) {
			return false
		}
		kind := rebalance.Kind(r.Causes[0].Kind)
		return kind == rebalance.MemberLeft || kind == rebalance.MemberTimedOut || kind == rebalance.ClassicRebalance
	})
}
