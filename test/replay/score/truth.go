// Package score grades kraftside against scenarios whose truth is known, because their faults were injected. It replays
// recorded clusters to real sidecars in simulated time, and compares structured fields with the truth.
package score

import (
	"cmp"
	"fmt"
	"strings"
	"time"
)

// Truth is what is known about a scenario before it runs. Changing it does not require a new recording.
//
// Causes and Symptoms hold terms. A term is the kind of a finding, such as "stuck", or one of these:
//
//	cause/NAME             a candidate cause of a finding, such as cause/quota
//	rebalance/KIND         a cause of a rebalance, such as rebalance/memberJoined
//	rebalance/KIND/FIELD   the same for a metadata change, such as rebalance/metadata/partitions
//	pause/REASON           why partitions were paused: pause/sessionTimeout or pause/pollTimeout
//	restart                an episode in which members left and came back
//	state/STATE            the group's current state, such as state/PreparingRebalance
type Truth struct {
	// Fault describes the injected fault in a few words. It is empty for a healthy group.
	Fault string
	// Subject is the broker, the topic or the cluster that deserves the notification. It is zero if the scenario's group does.
	// Several scenarios can share a subject, each with a group that the fault affects in another way.
	Subject Subject
	// Culprit is the broker at fault in a scenario that is graded by its group, and CulpritKind is the finding that is true of it.
	// That finding may explain the group's findings during the fault.
	Culprit     Subject
	CulpritKind string
	// Causes lists the terms that name the fault. One of them is enough. It is empty for a healthy group, and for a fault
	// that kraftside has no term for.
	Causes []string
	// Symptoms lists the terms that are true, but do not name the fault. A warning or a critical finding of any other
	// kind is a false statement.
	Symptoms []string
	// Places lists where the fault lies: in the Cluster, the Application, the Network or the Traffic. A place that is followed by
	// a colon and a kind is true only for findings of that kind.
	Places []string
	// Clients lists the client IDs of the members at fault, if the cause concerns particular members.
	Clients []string
	// Ongoing is set if the fault still holds up or repeats messages when the question is asked, so that "healthy" is a
	// false statement.
	Ongoing bool
	// Pages is set if messages are not being processed or have been lost, which deserves a page if it lasts.
	Pages bool
	// MayPage is set instead if messages still flow, but late, repeatedly or with less redundancy. Neither a notification nor its
	// absence is then an error.
	MayPage bool
	// Spreads is set if the Subject's fault may affect every group of the batch. Its terms are then true of those groups too, until
	// its alert must have been resolved.
	Spreads bool
	// IsErraticWhenPolled is set if brokers of the batch fail so often that the grades depend on which broker each poll happens to reach.
	// The board then omits the modes that poll the metadata, because it could not reproduce them.
	IsErraticWhenPolled bool
	// Warns is set if the Subject deserves a warning instead of a page. If neither is set, it deserves no notification.
	Warns bool
	// PageWithin is the time from the fault by which the page must have arrived. Zero means DefaultDeadline.
	PageWithin time.Duration
	// Recurs is set if the Subject's fault comes and goes, so that its end is known only after a quiet period.
	Recurs bool
	// Interval is the usual time between the group's commits or runs, if it is longer than 5 s. A finding may date the
	// fault from the last commit before it.
	Interval time.Duration
	// Cohort names a set of scenarios for which the board has separate totals. It may be empty. Either all of them are healthy,
	// or none is. The answer for a fault in a cohort is right only if its first finding leads with the cause.
	Cohort string
	// LeavesNoTrace is set if neither Kafka's logs nor its responses show the cause, so that it can only be a candidate.
	LeavesNoTrace bool
	// ClientShows is set if the fault should leave a line in the application's log, or a telling stack in its thread dump.
	ClientShows bool
	// LogsErrors is set for a healthy group whose application keeps logging an error, as one that drops messages does.
	LogsErrors bool
	// Disguise is set if the fault deserves a page, but Kafka's records look like a healthy group's. The board verifies that.
	Disguise Disguise
}

// Subject is what a finding, an incident or a notification is about.
type Subject struct{ Kind, Name string }

// WholeCluster is the subject of a fault that no single broker or topic accounts for.
var WholeCluster = Subject{Kind: "cluster"}

// Broker returns a broker as a subject.
func Broker(id int32) Subject { return Subject{brokerKind, fmt.Sprint(id)} }

// Topic returns a topic as a subject.
func Topic(name string) Subject { return Subject{"topic", name} }

func (s Subject) String() string { return strings.TrimSpace(s.Kind + " " + s.Name) }

// Disguise says why a fault looks like a healthy group.
type Disguise uint8

// These are the disguises.
const (
	// CommitsAnyway is a group that commits the messages that it fails to process, and so keeps up.
	CommitsAnyway Disguise = iota + 1
	// RanBriefly is a group that leaves before it has a habit, as a one-off job does.
	RanBriefly
)

func (t *Truth) deadline() time.Duration { return cmp.Or(t.PageWithin, DefaultDeadline) }

// resolvesWithin returns how long after the recovery the fault's alert must have been resolved.
func (t *Truth) resolvesWithin() time.Duration {
	if t.Recurs {
		return longestBackoff + resolutionDeadline
	}
	return resolutionDeadline
}

// longestBackoff is the longest time for which Kubernetes delays the restart of a container that keeps crashing.
const longestBackoff = 5 * time.Minute

// notifyFor is the default of notify.for.
const notifyFor = 2 * time.Minute

const (
	// DefaultDeadline is Java's default max.poll.interval.ms, during which a pause may be intended, plus a minute.
	DefaultDeadline = 6 * time.Minute
	// UnknownHabitDeadline is the Truth.PageWithin of a group that breaks before it has a habit: the documented limit of
	// 30 minutes, notify.for, and a margin of 2 minutes.
	UnknownHabitDeadline = 30*time.Minute + notifyFor + 2*time.Minute
)

// HabitDeadline returns the Truth.PageWithin of a group with an established commit interval.
func HabitDeadline(interval time.Duration) time.Duration {
	return max(3*interval, 2*time.Minute) + notifyFor
}

// ScheduleDeadline returns the Truth.PageWithin of a scheduled job, whose fault begins with the first missed run.
func ScheduleDeadline(period time.Duration) time.Duration {
	return max(period/4, notifyFor+30*time.Second)
}

// Run holds the facts that were measured when a scenario was recorded.
type Run struct {
	// Group is the group ID.
	Group string `json:"group"`
	// Scenario is the name of the scenario, if it differs from the group ID.
	Scenario string `json:"scenario,omitempty"`
	// Started is when the workload began to start.
	Started time.Time `json:"started"`
	// Began is when the fault was injected. It is zero for a healthy group.
	Began time.Time `json:"began,omitzero"`
	// Asked is when a user asks what is wrong. Nothing about the scenario changes for the following Hold.
	Asked time.Time `json:"asked"`
	// Repaired is when the repair began, and Recovered when the group had committed the messages that were then waiting.
	// Both are zero if the fault was not repaired.
	Repaired  time.Time `json:"repaired,omitzero"`
	Recovered time.Time `json:"recovered,omitzero"`
	// Ended is when the workload began to stop.
	Ended time.Time `json:"ended"`
	// Partitions holds the affected partitions by topic. It is nil if the fault concerns the whole group.
	Partitions map[string][]int32 `json:"partitions,omitempty"`
	// Lost counts the messages that were deleted or skipped before they were processed, and Repeated those that were
	// processed again. Each is nil if it was not counted.
	Lost     *int64 `json:"lost,omitempty"`
	Repeated *int64 `json:"repeated,omitempty"`
	// Cost is the cost of the last rebalance episode, or nil if the members did not measure it.
	Cost *Cost `json:"cost,omitempty"`
}

func (r *Run) name() string { return cmp.Or(r.Scenario, r.Group) }

// origin returns the time from which a transcript counts: the start of the fault, or else of the workload.
func (r *Run) origin() time.Time {
	if r.Began.IsZero() {
		return r.Started
	}
	return r.Began
}

// Hold is how long a workload keeps running after Run.Asked, so that a slow one-shot query sees the same situation.
const Hold = 30 * time.Second

// Cost is the cost of a rebalance episode according to the members' own journals. Durations are milliseconds.
type Cost struct {
	// Partitions is the number of paused partitions.
	Partitions int `json:"partitions"`
	// PauseMs is the longest pause, and PauseErrorMs the error that the comment on rebalance.PauseReason allows for it.
	PauseMs      int64 `json:"pauseMs"`
	PauseErrorMs int64 `json:"pauseErrorMs"`
	// Messages is the growth of the lag, and MessagesError the error allowed for it.
	Messages      int64 `json:"messages"`
	MessagesError int64 `json:"messagesError"`
	// CatchUpMs is the time from the end of the pauses until the group caught up, and CatchUpErrorMs the error allowed.
	CatchUpMs      int64 `json:"catchUpMs"`
	CatchUpErrorMs int64 `json:"catchUpErrorMs"`
}

// Manifest describes the scenarios of one recording.
type Manifest struct {
	Runs []Run `json:"runs"`
	// Restarts lists the rolling restarts of the brokers. They are no group's fault and deserve no page, but findings that
	// they cause are true.
	Restarts []Period `json:"restarts,omitempty"`
	// SidecarRestarts lists the times at which a replay restarts kraftside, in order.
	SidecarRestarts []SidecarRestart `json:"sidecarRestarts,omitempty"`
	// SidecarOutages lists the periods in which a replay with peers runs without one of them.
	SidecarOutages []SidecarOutage `json:"sidecarOutages,omitempty"`
}

// SidecarOutage is a period in which one broker's sidecar is down.
type SidecarOutage struct {
	Broker int32 `json:"broker"`
	Period
	// LosesPod is set if it starts again without its store and its broker's log.
	LosesPod bool `json:"losesPod,omitempty"`
}

// SidecarRestart is a restart of kraftside.
type SidecarRestart struct {
	At time.Time `json:"at"`
	// Wipes is set if the store is deleted before kraftside starts again.
	Wipes bool `json:"wipes,omitempty"`
}

// Period is a time range.
type Period struct {
	From  time.Time `json:"from"`
	Until time.Time `json:"until"`
}

func (p Period) contains(at time.Time) bool { return !at.Before(p.From) && at.Before(p.Until) }
