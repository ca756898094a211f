package score

import (
	"fmt"
	"slices"
	"time"

	"github.com/kraftside/kraftside/web/api"
)

const (
	// ageError is the error allowed in the bounds of a message's age: one lag.interval, and one poll of the recorder.
	ageError = 3 * time.Second
	// startError is how long before the injection of a fault its effects may seem to begin: two default commit intervals.
	startError = 10 * time.Second
	// keepingUp is the time lag beyond which no troubled group keeps up: the default commit interval of Kafka Streams,
	// which is the longest default, three times over.
	keepingUp = 90 * time.Second
)

// fail notes an error, unless one of its kind has been noted.
func (j *judge) fail(kind, format string, args ...any) {
	if _, noted := j.errors[kind]; !noted {
		j.errors[kind] = fmt.Sprintf(format, args...)
	}
}

// checkStatements finds the fields of the answer that contradict the truth.
func (j *judge) checkStatements() {
	for _, c := range j.claims {
		if c.isExplanation && !c.isTrue && c.confidence == "certain" {
			j.fail("cause "+c.term, "of client %q", c.client)
		}
	}
	if len(j.lastEpisode()) > 0 && j.rebalances.Episodes[0].Cost != nil {
		j.checkCost(j.rebalances.Episodes[0].Cost)
	}
	if j.group == nil {
		return
	}
	d := &j.group.Diagnosis
	if j.Ongoing && len(d.Unchecked) == 0 && !d.Idle && !j.hasProblem() {
		j.fail("healthy", "the claims are %v", j.claims)
	}
	j.checkCandidates()
	j.checkAssertions(d, j.answeredAt)
	for i := range d.Findings {
		j.checkKind(&d.Findings[i], j.answeredAt)
		j.checkFinding(&d.Findings[i])
	}
	if r := j.group.Classic.Rebalancing; r != nil {
		j.checkStart("rebalance", r.Since, r.SinceIsBound)
	}
	if l := j.group.Lag; l != nil {
		j.checkCount("lost messages", l.Lost, true, j.Lost)
		for i := range l.Partitions {
			j.checkLag(&l.Partitions[i], timeOf(l.AsOf))
		}
	}
}

func (j *judge) checkKind(f *finding, at time.Time) {
	// On a busy machine, any group may take long to start. A sidecar learns of the end with its next poll.
	isRecorded := f.Kind == "rebalanceWaiting" &&
		(j.recording.WasRebalancing(j.Group, at) || j.recording.WasRebalancing(j.Group, at.Add(-ageError)))
	isMistimed := j.isCause(f.Kind) && j.isOutsideFault(at)
	isTrue := j.isTrue(f.Kind) && !isMistimed || j.isEffectAt(f.Kind, at) || isRecorded || j.duringRestart(at)
	if f.Severity != "info" && !isTrue {
		j.fail("finding "+f.Kind, "%v after the start: %s. %s", at.Sub(j.Started).Round(time.Second), f.Summary, f.Evidence)
	}
}

func (j *judge) checkFinding(f *finding) {
	if m := f.Messages; m != nil {
		truth := map[string]*int64{"messagesLost": j.Lost, "offsetsSkipped": j.Lost, "offsetsRewound": j.Repeated}[f.Kind]
		j.checkCount("count of "+f.Kind, m.Value, m.Bound != "exact", truth)
	}
	if !j.isCause(f.Kind) && !j.isCause(f.leadingCause()) {
		return
	}
	for topic, numbers := range f.Partitions {
		for _, n := range numbers {
			if j.Partitions != nil && !slices.Contains(j.Partitions[topic], n) {
				j.fail("partitions of "+f.Kind, "%s-%d is not among %v", topic, n, j.Partitions)
			}
		}
	}
	if f.Since != nil {
		j.checkStart(f.Kind, *f.Since, f.SinceIsBound)
	}
}

// checkStart checks when a condition is said to have begun. A fault may take effect long after its injection, so a later
// start is false only if it is merely the time at which kraftside began to look.
func (j *judge) checkStart(of string, said api.Time, isBound bool) {
	start := timeOf(said)
	isTooEarly := start.Before(j.Began.Add(-startError - j.Interval))
	if of == "rebalanceStorm" { // which counts the workload's first rebalances too
		isTooEarly = start.Before(j.Started)
	}
	predatesLook := j.watchedFrom.Sub(j.Began) > startError
	if of == "rebalance" || of == "rebalanceWaiting" { // a fault may cause many rebalances
		for at := j.watchedFrom.Add(-ageError); at.Before(start); at = at.Add(time.Second) {
			predatesLook = predatesLook && j.recording.WasRebalancing(j.Group, at)
		}
	}
	isFirstSight := predatesLook && !start.Before(j.watchedFrom)
	if isTooEarly || isFirstSight && !isBound {
		j.fail("start of "+of, "%v after the fault", start.Sub(j.Began).Round(time.Second))
	}
}

// checkCount compares a count with the truth, if that was measured. A lower bound may be less.
func (j *judge) checkCount(of string, said int64, isBound bool, truth *int64) {
	if truth != nil && (said > *truth || said < *truth && !isBound) {
		j.fail(of, "%d instead of %d", said, *truth)
	}
}

// checkLag compares a partition's lag with the recorded messages.
func (j *judge) checkLag(p *api.PartitionLag, asOf time.Time) {
	// A note means that the next offset may not be a message. Acknowledgments in a share group have no single position.
	if p.AgeMs == nil || *p.Messages == 0 || p.Note != "" || p.Problem != "" || j.group.Type == "share" {
		return
	}
	earliest, latest, known := j.recording.Written(p.Topic, p.Partition, p.CommittedOffset, asOf)
	if !known || p.Lost > 0 {
		return
	}
	least, most := asOf.Sub(latest), asOf.Sub(earliest)
	duration := func(ms *int64) time.Duration { return time.Duration(*ms) * time.Millisecond }
	overstates, understates := duration(p.MinAgeMs) > most+ageError, p.MaxAgeMs != nil && duration(p.MaxAgeMs) < least-ageError
	if overstates || understates {
		j.fail("time lag", "%s-%d is %v to %v behind, not %v", p.Topic, p.Partition, least, most, duration(p.AgeMs))
	}
	if p.State == "keepsUp" && j.Ongoing && least > keepingUp {
		j.fail("keeping up", "%s-%d is %v behind", p.Topic, p.Partition, least)
	}
}

func (j *judge) checkCost(said *api.Cost) {
	j.checkCount("repeated messages", said.RereadMessages, true, j.Repeated)
	j.checkCount("skipped messages", said.SkippedMessages, true, j.Lost)
	if j.Cost == nil {
		return
	}
	within := func(of string, said, truth, allowed int64) {
		if max(said-truth, truth-said) > allowed {
			j.fail(of, "%d instead of %d", said, truth)
		}
	}
	within("paused partitions", int64(said.Partitions), int64(j.Cost.Partitions), 0)
	if said.LongestMs > 0 {
		within("longest pause", said.LongestMs, j.Cost.PauseMs, j.Cost.PauseErrorMs)
	} else { // only the upper bound is stated
		within("longest pause", min(said.AtMostMs, j.Cost.PauseMs), j.Cost.PauseMs, j.Cost.PauseErrorMs)
	}
	if r := said.Recovery; r != nil && r.AfterMs != nil {
		within("lag growth", r.Messages, j.Cost.Messages, j.Cost.MessagesError)
		within("catch-up time", *r.AfterMs, j.Cost.CatchUpMs, j.Cost.CatchUpErrorMs)
	}
}
