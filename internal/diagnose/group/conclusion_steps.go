package group

import (
	"cmp"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"slices"
)

// firstStep returns the check for the most probable of some hypotheses, and the command that belongs to it.
// It does not send the user to a log that they have supplied.
func (q *inquiry) firstStep(named []judgment) (string, kafkacmd.Command) {
	if step := q.stepAtMessage(); step != "" && named[0].Name == "badRecord" && named[0].RefinedCheck == "" {
		return step, q.showMessages()
	}
	hasCheck := func(j judgment) bool { return j.Check != "" || j.RefinedCheck != "" }
	if !q.hasClientLog() || hasCheck(named[0]) {
		return q.Steps(named)[0], q.CheckCommand(&named[0])
	}
	mayBeBlocked := q.Symptom == stalled && q.Ask(ownerMayBeDown).Is != infer.False && q.Ask(threadPolls).Text == ""
	if mayBeBlocked && !q.isShortLived() {
		return q.Fill("Take a thread dump of {members}, and pass it with --client-log."), kafkacmd.Command{}
	}
	if first := slices.IndexFunc(named, hasCheck); first >= 0 {
		return q.Steps(named[first:])[0], q.CheckCommand(&named[first])
	}
	return checkApplicationChanges, kafkacmd.Command{}
}

func (q *inquiry) hasClientLog() bool {
	supplied := q.clientFacts()
	return supplied != nil && supplied.HasLog
}

// stepAtExit returns the step that shows why a process exits.
func (q *inquiry) stepAtExit() string {
	if q.hasClientLog() {
		return "Check the process's exit code, and the systems that it calls."
	}
	return "Read the last lines that the process logs before it exits."
}

// stepAtMessage returns the step that shows whether a message is at fault, or "" if the comparison suggests none.
func (q *inquiry) stepAtMessage() string {
	c := q.compared()
	if q.isShortLived() && c.isTotal() {
		return q.stepAtExit() + " Skip no message unless an error names it."
	}
	if q.isShortLived() {
		return q.stepAtExit()
	}
	isStuckOnOne := len(q.affected) == 1 && len(c.first) == 1 && len(c.successors) == 0 && q.hasHealthySibling(q.affected[0])
	isPlainConsumer := !q.isStreams() && q.connector() == "" // a framework has state to restore, or its own way to restart
	if isStuckOnOne && isPlainConsumer && q.Finding.Place == inApplication {
		// The application may have processed messages beyond the committed offset.
		return q.Fill("If duplicates are harmless, restart {members} once. That ends a pause, but not a poison pill.")
	}
	return ""
}

// showMessages returns the command that prints the suspected message. Unless the application commits each message, the one that
// fails may follow the committed offset.
func (q *inquiry) showMessages() kafkacmd.Command {
	const habit, batch = 10, 10
	first := q.compared().first
	oldest := slices.MaxFunc(first, func(a, b partition) int { return cmp.Compare(a.Age.Likely, b.Age.Likely) })
	count := min(batch, cmp.Or(int(oldest.Messages), batch)) // the tool would wait for more
	aside := "This prints the oldest waiting messages:"
	if len(first) == 1 && q.commitOf(oldest.Partition).SingleSteps >= habit {
		count, aside = 1, "This prints the message:"
	}
	command := kafkacmd.ShowMessages(oldest.Topic, oldest.Number, oldest.Committed, count)
	command.Aside = aside
	return command
}
