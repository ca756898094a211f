package diagnose

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/text/kafkacmd"
)

// This file chooses the next step for a finding without a supported cause.

// nextStep returns the checks that tell some hypotheses apart. One search of the client's log serves all that it would show.
func (q *inquiry) nextStep(named []judgment) string { return strings.Join(q.steps(named), " ") }

// firstStep returns the check for the most probable of some hypotheses, and the command that belongs to it.
// It does not send the user to a log that they have supplied.
func (q *inquiry) firstStep(named []judgment) (string, kafkacmd.Command) {
	if step := q.stepAtMessage(); step != "" && named[0].Name == "badRecord" && named[0].check == "" {
		return step, q.showMessages()
	}
	hasCheck := func(j judgment) bool { return j.Check != "" || j.check != "" }
	if !q.hasClientLog() || hasCheck(named[0]) {
		return q.steps(named)[0], q.checkCommand(&named[0])
	}
	mayBeBlocked := q.symptom == stalled && q.ask(ownerMayBeDown).is != isFalse && q.ask(threadPolls).text == ""
	if mayBeBlocked && !q.isShortLived() {
		return q.fill("Take a thread dump of {members}, and pass it with --client-log."), kafkacmd.Command{}
	}
	if first := slices.IndexFunc(named, hasCheck); first >= 0 {
		return q.steps(named[first:])[0], q.checkCommand(&named[first])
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
	if isStuckOnOne && isPlainConsumer && q.finding.Place == inApplication {
		// The application may have processed messages beyond the committed offset.
		return q.fill("If duplicates are harmless, restart {members} once. That ends a pause, but not a poison pill.")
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

func (q *inquiry) steps(named []judgment) []string {
	var steps, logs []string
	for _, j := range named {
		if step := cmp.Or(j.check, j.Check, "Search the log of {members} for {logs}."); !slices.Contains(steps, step) {
			steps = append(steps, step)
		}
		if j.Logs != "" && !slices.Contains(logs, j.Logs) {
			logs = append(logs, j.Logs)
		}
	}
	for i := range steps {
		steps[i] = q.fill(strings.Replace(steps[i], "{logs}", strings.Join(logs, ", or for "), 1))
	}
	return steps
}
