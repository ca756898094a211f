package api

// Answer is what a reader needs to know about a group, most important first. Its text is escaped, and its wording may change.
type Answer struct {
	// State is one of these. Later releases may add states.
	//   - critical, warning: the group has a problem.
	//   - info: it has no problem yet, but something needs a remark.
	//   - ok: the group was measured to be healthy.
	//   - noProblemSeen: all checks of a broker, a topic or the cluster passed, but they cannot see the writes that a broker rejects.
	//   - idle: no problem was found, but it has not been seen to make progress, or has nothing to consume.
	//   - unknown: its state is not known, some checks could not run, or the application's log has errors.
	//   - ignored: a group rule ignores it.
	//   - deleted: it no longer exists.
	State string `json:"state"`
	// Kind is the kind of the finding that the answer is about, if there is one.
	Kind string `json:"kind,omitempty"`
	// What says what is wrong, or that nothing is.
	What string `json:"what"`
	// Impact is the consumer lag, with the time to catch up. It is absent if the lag is not tracked, or if What includes it.
	Impact string `json:"impact,omitempty"`
	// Effects says what clients experience, in complete sentences.
	Effects string `json:"effects,omitempty"`
	// Owners names the members that own the affected partitions, if other partitions are not affected.
	Owners []string `json:"owners,omitempty"`
	// Where says where the fault lies, with the strongest evidence for that.
	Where string `json:"where,omitempty"`
	// Why gives the cause, or else the possible causes.
	Why string `json:"why,omitempty"`
	// Exception is as in [Finding].
	Exception string `json:"exception,omitempty"`
	// Log says how often and since when the application has logged Quote, or that it has logged nothing of note. It, Stack and
	// LogNotes are present only in the output of explain with a log or --pods.
	Log string `json:"log,omitempty"`
	// Quote holds the telling line of a log and its root exception, with credentials masked. The text is untrusted.
	Quote []string `json:"quote,omitempty"`
	// Stack says what the consumer's thread is doing.
	Stack string `json:"stack,omitempty"`
	// LogNotes says what the application's files do not cover.
	LogNotes []string `json:"logNotes,omitempty"`
	// Next is the one step to take next.
	Next string `json:"next,omitempty"`
	// Command carries out that step, or a part of it. It is one line for a POSIX shell.
	Command string `json:"command,omitempty"`
	// Pods names the group's Kubernetes workload, how it was found and its state, or says why none was. It is present only in the output
	// of explain with --pods.
	Pods string `json:"pods,omitempty"`
	// Also holds a sentence for each further problem, for a notable fact about a healthy group, and for an outage that has just ended.
	Also []string `json:"also,omitempty"`
	// NotChecked names the conditions that could not be checked, if no problem was found.
	NotChecked string `json:"notChecked,omitempty"`
	// NotSent says why a critical problem has not been sent as a notification.
	NotSent string `json:"notSent,omitempty"`
	// Rebalance is present if the last rebalances are the problem, or if nothing is wrong.
	Rebalance *RebalanceAnswer `json:"rebalance,omitempty"`
}

// NoProblemSeen is the [Answer.State] of a subject whose checks have passed, but whose health was not measured.
const NoProblemSeen = "noProblemSeen"
