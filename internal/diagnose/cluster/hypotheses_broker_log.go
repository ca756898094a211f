package cluster

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/secrets"
	"github.com/kraftside/kraftside/internal/text/wording"
)

// brokerLogHypotheses are listed only with their evidence, because a missing line proves nothing.
var brokerLogHypotheses = []infer.Hypothesis{{
	// After an unclean shutdown, a broker stays fenced until it has rebuilt the indexes of every unflushed segment (LogManager.loadLogs).
	Name: "logRecovery", Title: "log recovery", Symptoms: symptoms{brokerIsDown}, Place: rootcause.InCluster,
	Only: recoversLogs, Event: recoversLogs, Check: readBrokerLog, Fix: "Let it finish. Do not restart it, because recovery would start over.",
}, {
	// The broker has logged an OutOfMemoryError, or its host's kernel killed a process when it died.
	Name: "outOfMemory", Title: "a lack of memory", Symptoms: symptoms{brokerIsDown}, Place: rootcause.InCluster,
	Only: ranOutOfMemory, Event: ranOutOfMemory, Check: readBrokerLog,
}, {
	// The broker has logged that it exits before it had finished starting.
	Name: "startupFailed", Title: "a failed start", Symptoms: symptoms{brokerIsDown}, Place: rootcause.InCluster,
	Only: failedToStart, Event: failedToStart, Check: readBrokerLog,
}, {
	// The broker has logged that it exits, or that it is out of file descriptors.
	Name: "fatalError", Title: "a fatal error", Symptoms: symptoms{brokerIsDown}, Place: rootcause.InCluster,
	Only: hadFatalError, Event: hadFatalError, Check: readBrokerLog,
}}

const readBrokerLog = "Read the end of the broker's log."

// errorToFencing is the longest time from an error that stops a broker until it is fenced. A broker waits up to 30 s before it halts
// on a failed directory, and its session then takes 9 s to expire.
const errorToFencing = 90 * second

// isRecurring reports whether the finding spans several outages of the broker, which may be running at this moment.
func (q *inquiry) isRecurring() bool { return q.Finding.Kind == brokerFlapping }

// belongsToOutage reports whether something that the broker logged can have caused the finding's outage, or has happened during it.
func (q *inquiry) belongsToOutage(at int64) bool {
	stop := q.cluster.Stops[q.broker()]
	if q.isRecurring() || q.Finding.Kind == brokerUnresponsive { // no record dates the latter
		return at >= q.Finding.Since-errorToFencing
	}
	if stop.wasControlled() {
		return at >= stop.Earliest
	}
	return !q.HasReturnedSince(q.broker(), at) && at >= q.cluster.earliestStop(q.broker())-errorToFencing
}

func (q *inquiry) logReading() readings.Log { return readings.LogOf(q.cluster.Readings[q.broker()]) }

// loggedFailure returns the failure that explains the outage, or the zero value. Once another run has begun, only that run can say
// why the broker is still down, unless the broker keeps failing.
func (q *inquiry) loggedFailure() readings.Failure {
	log := q.logReading()
	f := log.Failure
	isOfEarlierRun := f.At < log.StartedAt
	if f.At == 0 || isOfEarlierRun && !q.isRecurring() || !q.belongsToOutage(f.At) {
		return readings.Failure{}
	}
	return f
}

// quoteFailure returns the evidence from the log.
func quoteFailure(f readings.Failure) string {
	if f.Exception == "" {
		return "It logged that " + engine.Ago(f.At) + ", without an exception."
	}
	return "It logged this " + engine.Ago(f.At) + ": " + asQuotedSentence(f.Exception)
}

// withClass names the error in a cause's clause, because a notification may have no room for the evidence.
func withClass(f readings.Failure) string {
	if class := secrets.ExceptionClass(f.Exception); class != "" {
		return " (" + class + ")"
	}
	return ""
}

func asQuotedSentence(exception string) string {
	if exception[len(exception)-1] == '.' {
		return humanize.Escape(exception)
	}
	return humanize.Escape(exception) + "."
}

// loggedDiskFailure returns the evidence that the broker has exited because of a failure of the given kind, or "". It outlives the
// failure of one of several directories.
func (q *inquiry) loggedDiskFailure(kind readings.FailureKind) string {
	if f := q.loggedFailure(); f.Kind == kind && f.IsFatal {
		return quoteFailure(f)
	}
	return ""
}

// maxRecoverySilence is how long a recovery counts without a line. One large partition can take that long.
const maxRecoverySilence = 30 * minute

var recoversLogs = infer.NewQuestion(infer.BrokerLog, func(q *inquiry) infer.Fact {
	if q.keepsInterruptingRecovery() && !q.knowsWhatStoppedIt() {
		return describeInterruptedRecovery(q.logReading())
	}
	r := q.logReading().Recovery
	hasEnded := q.loggedFailure().IsFatal || q.wasKilledAfter(r.At) || q.Now-r.At > maxRecoverySilence
	if hasEnded || q.isRecurring() || !q.belongsToOutage(r.Since) {
		return infer.Fact{}
	}
	progress := "It began " + engine.Ago(r.Since) + "."
	if r.Total > 0 {
		progress = fmt.Sprintf("It began %s, and had loaded %d of %s %s.", engine.Ago(r.Since), r.Done, humanize.Count(r.Total, "log"),
			engine.Ago(r.At))
	}
	return infer.Recorded("it is recovering its logs after an unclean shutdown", progress)
})

// keepsInterruptingRecovery reports whether something stops the broker during its recovery. A single interruption may be an accident.
func (q *inquiry) keepsInterruptingRecovery() bool {
	log := q.logReading()
	isCurrent := q.belongsToOutage(log.StartedAt) && q.Now-max(log.StartedAt, log.Recovery.At) <= maxRecoverySilence
	return log.InterruptedRecoveries >= 2 && isCurrent
}

func (q *inquiry) knowsWhatStoppedIt() bool {
	return q.loggedFailure().At != 0 || q.describeKills() != ""
}

func describeInterruptedRecovery(log readings.Log) infer.Fact {
	evidence := fmt.Sprintf("Its log shows %d runs that ended during recovery, without an error. The latest run began %s.",
		log.InterruptedRecoveries, engine.Ago(log.StartedAt))
	if r := log.Recovery; r.Total > 0 {
		evidence += fmt.Sprintf(" It had loaded %d of %s %s.", r.Done, humanize.Count(r.Total, "log"), engine.Ago(r.At))
	}
	return infer.Recorded("it was repeatedly stopped before it had recovered its logs", evidence).
		FixedBy("Find what stops it, such as a probe, an operator or its memory limit, and let recovery finish.")
}

func (q *inquiry) oomKillReading() *readings.OOMKills {
	kills := readings.Best(q.cluster.Readings[q.broker()], func(n *readings.Node) *readings.OOMKills { return n.OOMKills })
	return cmp.Or(kills, new(readings.OOMKills))
}

func (q *inquiry) oomKills() []int64 { return q.oomKillReading().Times }

func (q *inquiry) wasKilledAfter(at int64) bool {
	return slices.ContainsFunc(q.oomKills(), func(kill int64) bool { return kill > at })
}

// killToFencing covers broker.session.timeout.ms, which is 9 s by default, and 18 s in some distributions.
const killToFencing = 20 * second

// killsAtFailures returns how many of the finding's outages directly followed an OOM kill on its host. Of several outages, it counts
// only the failures that the broker's sidecar has witnessed.
func (q *inquiry) killsAtFailures() (killed, all int) {
	failures := []int64{q.Finding.Since}
	if q.isRecurring() {
		failures = nil
		for _, s := range q.cluster.Episodes[q.broker()] {
			if !s.IsControlled && s.At-killToFencing >= q.oomKillReading().Since {
				failures = append(failures, s.At)
			}
		}
	}
	for _, at := range failures {
		if slices.ContainsFunc(q.oomKills(), engine.Period{From: at - killToFencing, Until: at}.Has) {
			killed++
		}
	}
	return killed, len(failures)
}

// killsAmongStarts returns the number of OOM kills during the outage if they alternate with the broker's starts, and otherwise 0. A
// broker that is killed before it is ready causes no further outage, and may not even register.
func (q *inquiry) killsAmongStarts() int {
	kills := slices.DeleteFunc(slices.Clone(q.oomKills()), func(at int64) bool { return at < q.Finding.Since })
	startedAt := q.logReading().StartedAt
	if e := q.cluster.Episodes[q.broker()]; len(e) > 0 {
		startedAt = max(startedAt, e.last().StartedAt)
	}
	hasStartedAgain := len(kills) >= 2 && startedAt > kills[0]
	hasSurvived := !q.wasKilledAfter(startedAt) && q.Now-startedAt > engine.MinUptime
	if !hasStartedAgain || hasSurvived || q.isProcessAlive() {
		return 0
	}
	return len(kills)
}

func (q *inquiry) isProcessAlive() bool {
	return q.cluster.lastingContact(q.broker(), readings.Responds, readings.Hangs) != nil
}

// mayHaveBeenKilled is false for a broker that was shut down, or whose process has outlived its outages.
func (q *inquiry) mayHaveBeenKilled() bool {
	if q.isRecurring() {
		return q.cluster.Episodes[q.broker()].starts() > 0
	}
	return !q.isProcessAlive() && q.Ask(wasShutDown).Is != infer.True
}

var ranOutOfMemory = infer.NewQuestion(infer.BrokerLog, func(q *inquiry) infer.Fact {
	f := q.loggedFailure()
	if f.Kind == readings.OutOfMemory {
		return infer.Recorded("its JVM ran out of memory", quoteFailure(f)).
			FixedBy("Raise the limit that the error names, such as the heap size, and restart it.")
	}
	if f.IsFatal || q.oomKills() == nil {
		return infer.Fact{}
	}
	evidence := q.describeKills()
	if evidence == "" {
		return infer.Fact{}
	}
	fix := "Raise its memory limit, or lower its heap size."
	if q.RunsOnStrimzi() {
		fix += " " + wording.StrimziAppliesLate
	}
	return infer.Recorded("it was killed for lack of memory", evidence).
		Noting("kraftside explain --broker ID --pods, or the kernel's log, confirms that.").
		FixedBy(fix)
})

// describeKills returns the evidence that the OOM kills on the broker's host have hit the broker, or "".
func (q *inquiry) describeKills() string {
	killed, all := q.killsAtFailures()
	precedeFailures := 2*killed > all && q.mayHaveBeenKilled()
	switch kills := q.killsAmongStarts(); {
	case precedeFailures && all > 1:
		return fmt.Sprintf("The kernel killed a process on its host just before %d of its last %d failures.", killed, all)
	case precedeFailures:
		return "The kernel killed a process on its host just before it went down."
	case kills > 0:
		return fmt.Sprintf("The kernel killed at least %d processes on its host while it kept restarting.", kills)
	}
	return ""
}

const raiseFileLimit = "Raise its limit on open files (LimitNOFILE, ulimit -n), and then restart it."

var failedToStart = infer.NewQuestion(infer.BrokerLog, func(q *inquiry) infer.Fact {
	f := q.loggedFailure()
	if !f.IsFatal || !f.IsAtStartup {
		return infer.Fact{}
	}
	fix := "Fix that error, and then start it. Do not apply the same change to another broker."
	if f.Exception == "" {
		fix = "Read the error at the end of its log. Do not apply the same change to another broker."
	}
	if f.Kind == readings.OpenFiles {
		fix = raiseFileLimit
	}
	return infer.Recorded("it failed to start"+withClass(f), quoteFailure(f)).FixedBy(fix)
})

var hadFatalError = infer.NewQuestion(infer.BrokerLog, func(q *inquiry) infer.Fact {
	switch f := q.loggedFailure(); {
	case f.IsFatal && f.IsAtStartup:
	case f.Kind == readings.OpenFiles:
		return infer.Recorded("it ran out of file descriptors", quoteFailure(f)).FixedBy(raiseFileLimit)
	case f.IsFatal && f.Kind == readings.OtherError:
		return infer.Recorded("it exited after a fatal error"+withClass(f), quoteFailure(f)).FixedBy("Read that error in its log before you start it.")
	}
	return infer.Fact{}
})
