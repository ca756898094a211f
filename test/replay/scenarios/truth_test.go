//go:build unix

package scenarios

import (
	"slices"
	"time"

	"github.com/kraftside/kraftside/test/replay/score"
)

// These are the most common terms in a score.Truth, other than the kinds of findings.
const (
	joined          = "rebalance/memberJoined"
	left            = "rebalance/memberLeft"
	timedOut        = "rebalance/memberTimedOut"
	followUp        = "rebalance/followUp"
	partitionsAdded = "rebalance/metadata/partitions"
	sessionTimeout  = "pause/sessionTimeout"
	pollTimeout     = "pause/pollTimeout"
	restart         = "restart"
	preparing       = "state/PreparingRebalance"
	empty           = "state/Empty"
)

// churn lists the terms that are true of a group whose members come and go.
var churn = []string{joined, left, timedOut, followUp, sessionTimeout, restart, preparing, empty, "rebalanceWaiting"}

// withChurn adds churn to the given terms.
func withChurn(terms ...string) []string { return slices.Concat(terms, churn) }

// withTurnover adds the terms for members that join, leave and restart to the given terms.
func withTurnover(terms ...string) []string { return append(terms, joined, left, timedOut, restart) }

// because returns the terms for candidate causes.
func because(causes ...string) (terms []string) {
	for _, cause := range causes {
		terms = append(terms, "cause/"+cause)
	}
	return terms
}

// halts returns the truth of a fault that stops messages from being processed.
func halts(fault string, causes []string, symptoms ...string) score.Truth {
	return score.Truth{Fault: fault, Causes: causes, Symptoms: symptoms, Ongoing: true, Pages: true}
}

// slows returns the truth of a fault that makes a group fall behind.
func slows(fault string, causes []string, symptoms ...string) score.Truth {
	return score.Truth{Fault: fault, Causes: causes, Symptoms: append(symptoms, "fallingBehind", "behind"), Ongoing: true}
}

// loses returns the truth of a fault that deletes the backlog of a stopped group.
func loses(fault string, causes []string, symptoms ...string) score.Truth {
	return score.Truth{
		Fault: fault, Causes: causes, Pages: true, Symptoms: withChurn(append(symptoms, "messagesLost", "noConsumers", "retentionRisk")...),
	}
}

// withoutTrace marks the truth of a fault that Kafka does not record.
func withoutTrace(t score.Truth) score.Truth {
	t.LeavesNoTrace = true
	return t
}

// outage returns the truth of a fault that holds up the messages of a group that committed at the given interval.
func outage(fault string, interval time.Duration, causes []string, symptoms ...string) score.Truth {
	return score.Truth{
		Fault: fault, Causes: causes, Symptoms: symptoms, Ongoing: true, Pages: true, Interval: interval, PageWithin: score.HabitDeadline(interval),
	}
}

// asDecoy marks the truth of a fault that coincides with an unrelated event, or with a second fault.
func asDecoy(t score.Truth) score.Truth {
	t.Cohort = "decoys"
	return t
}

// causedBy lets the group's findings be explained by a broker's finding of the given kind.
func causedBy(broker score.Subject, kind string, t score.Truth) score.Truth {
	t.Culprit, t.CulpritKind = broker, kind
	return t
}
