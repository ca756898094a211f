package brokerlog

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/logs/logentry"
)

// Status follows a broker's runs through the notices in its log. The zero value is ready to use. It is not safe for concurrent use.
type Status struct {
	log readings.Log
	// loading holds the progress in each log directory, until the run has loaded all of its logs.
	loading map[string]readings.Recovery
}

const (
	maxUncleanable   = 10
	maxDirectories   = 64
	maxRefusedWrites = 32
	// sameFailure is the time within which the errors of one run count as one failure, which the first specific one explains. A broker
	// waits for log.dir.failure.timeout.ms, 30 s by default, before it gives up on a failed directory.
	sameFailure = 60_000
)

// Reading returns what is known. Later notices do not modify the result.
func (s *Status) Reading() readings.Log { return s.log }

// Add applies a notice. Notices of different files may be out of order, so an earlier run's notices are ignored.
func (s *Status) Add(n *Notice) {
	log := &s.log
	if n.At < log.StartedAt {
		return
	}
	switch n.kind {
	case runStarted:
		s.beginRun(n.At)
	case runReady, logsLoaded:
		if n.kind == runReady {
			log.ReadyAt = n.At
		}
		log.Recovery = readings.Recovery{}
		log.InterruptedRecoveries = 0
		s.loading = nil
	case recoveryStarted, logLoaded:
		s.addProgress(n)
	case connectionRefused:
		if n.At-log.Rejected.At > pauseBetweenRepeats {
			log.Rejected.Since = n.At
		}
		log.Rejected = readings.Rejections{Since: log.Rejected.Since, At: n.At, Address: n.name, Limit: n.total}
	case writeDenied, appendFailed:
		s.addRefusedWrite(n)
	case cleanerGaveUp:
		others := slices.DeleteFunc(slices.Clone(log.Uncleanable), func(u readings.Uncleanable) bool { return u.Partition == n.name })
		if len(others) < maxUncleanable {
			log.Uncleanable = append(others, readings.Uncleanable{Partition: n.name, At: n.At, Exception: quote(n.exception)})
		}
	default:
		s.addFailure(n)
	}
}

func (s *Status) beginRun(at int64) {
	next := readings.Log{StartedAt: at, RefusedWrites: s.log.RefusedWrites}
	if s.log.Failure.At >= s.log.StartedAt {
		next.Failure = s.log.Failure
	}
	if next.Failure.At == 0 {
		next.InterruptedRecoveries = s.log.InterruptedRecoveries
		if s.log.Recovery.Since != 0 {
			next.InterruptedRecoveries++
		}
	}
	next.Uncleanable = slices.DeleteFunc(slices.Clone(s.log.Uncleanable), func(u readings.Uncleanable) bool { return u.At < at })
	*s = Status{log: next}
}

// addRefusedWrite keeps one entry per topic and principal, and drops the one that was logged longest ago. A producer retries many
// times per second, so an entry changes at most once in that time.
func (s *Status) addRefusedWrite(n *Notice) {
	all, hasException := s.log.RefusedWrites, strings.TrimSpace(n.exception) != ""
	next := readings.RefusedWrite{Topic: n.name, Principal: n.principal, Since: n.At, At: n.At}
	i := slices.IndexFunc(all, func(r readings.RefusedWrite) bool { return r.Topic == n.name && r.Principal == n.principal })
	if i >= 0 && n.At-all[i].At <= pauseBetweenRepeats {
		addsReason := hasException && all[i].Exception == ""
		if n.At-all[i].At < 1000 && !addsReason {
			return
		}
		next.Since, next.Exception = all[i].Since, all[i].Exception
	}
	if hasException {
		next.Exception = quote(n.exception)
	}
	all = slices.Clone(all)
	switch {
	case i >= 0:
		all = slices.Delete(all, i, i+1)
	case len(all) == maxRefusedWrites:
		all = all[1:]
	}
	s.log.RefusedWrites = append(all, next)
}

// addProgress sums the directories that need recovery. A broker also logs its progress in the others, but loads them quickly.
func (s *Status) addProgress(n *Notice) {
	_, isRecovering := s.loading[n.name]
	if !isRecovering && (n.kind == logLoaded || len(s.loading) == maxDirectories) {
		return
	}
	if s.loading == nil {
		s.loading = make(map[string]readings.Recovery)
		s.log.Recovery.Since = n.At
	}
	s.loading[n.name] = readings.Recovery{Done: max(n.done, s.loading[n.name].Done), Total: n.total}
	sum, isKnown := readings.Recovery{Since: s.log.Recovery.Since, At: n.At}, true
	for _, one := range s.loading {
		sum.Done += one.Done
		sum.Total += one.Total
		isKnown = isKnown && one.Total > 0
	}
	if !isKnown {
		sum.Total = 0
	}
	s.log.Recovery = sum
}

func (s *Status) addFailure(n *Notice) {
	earlier, kind := s.log.Failure, classify(n)
	if n.kind == acceptFailed && kind != readings.OpenFiles {
		return
	}
	isStarting := s.log.StartedAt != 0 && s.log.ReadyAt == 0
	f := readings.Failure{Kind: kind, At: n.At, IsFatal: n.kind == halted || n.kind == startFailed, IsAtStartup: isStarting || n.kind == startFailed}
	isSame := earlier.At >= s.log.StartedAt && n.At-earlier.At <= sameFailure
	// After a run has announced its exit, another exit belongs to a run that failed before it could log its start.
	if isLaterRun := earlier.IsFatal && n.kind == startFailed && !earlier.IsAtStartup; isLaterRun {
		isSame = false
	}
	keepsEarlier := isSame && (specificity(earlier.Kind) > specificity(kind) || earlier.Kind == kind && n.exception == "")
	if keepsEarlier || isSame && earlier.Kind == kind && kind != readings.OtherError {
		f.Kind = earlier.Kind
		f.Exception = earlier.Exception
	} else {
		f.Exception = quote(n.exception)
	}
	f.IsFatal = f.IsFatal || isSame && earlier.IsFatal
	s.log.Failure = f
}

// specificity orders the kinds of failures. A lack of resources makes other errors follow.
func specificity(kind readings.FailureKind) int {
	switch kind {
	case readings.OtherError:
		return 0
	case readings.DiskError:
		return 1
	}
	return 2
}

// classify goes by the C library's English messages, which the JVM passes on. A failed mmap throws the IOException "Map failed".
func classify(n *Notice) readings.FailureKind {
	has := func(text string) bool { return strings.Contains(n.exception, text) }
	switch {
	case has("No space left on device") || has("Disk quota exceeded"):
		return readings.NoSpace
	case has("Too many open files"):
		return readings.OpenFiles
	case isOutOfMemory(n.exception) || has("IOException: Map failed"):
		return readings.OutOfMemory
	case n.kind == directoryFailed && n.exception != "":
		return readings.DiskError
	}
	return readings.OtherError
}

func quote(exception string) string {
	line, _, _ := strings.Cut(exception, "\n")
	return logentry.Quote(line)
}
