package api

// EvidenceReport is the response of /v1/evidence: what differs from normal in a period. Its text is escaped, and its wording may change.
type EvidenceReport struct {
	// Subject is present unless the evidence is about a group.
	Subject *Subject `json:"subject,omitempty"`
	// Group is the ID of that group.
	Group string `json:"group,omitempty"`
	// Since is the start of the period. A problem's rows reach back to its onset.
	Since Time `json:"since"`
	// Until is the end of the period.
	Until Time `json:"until"`
	// Past is true if the period ended before the request. The problems are then recorded incidents.
	Past bool `json:"past,omitempty"`
	// MaxWords limits the length of the document. It is lower if the default period has nothing but routine changes.
	MaxWords int `json:"maxWords"`
	// Problems lists the current problems, most severe first, and then the incidents of the period.
	Problems []EvidenceProblem `json:"problems"`
	// MoreProblems counts the problems that the list omits.
	MoreProblems int `json:"moreProblems,omitempty"`
	// Rows holds what else differs from normal, in chronological order.
	Rows []EvidenceRow `json:"rows"`
	// MoreRows counts the rows that were omitted for lack of room, here or in a problem.
	MoreRows int `json:"moreRows,omitempty"`
	// Normal has a phrase for each thing that was checked, and is as usual.
	Normal []string `json:"normal"`
	// NotSeen has a phrase for each thing that could not be checked.
	NotSeen []string `json:"notSeen"`
	// Document lays out all of this.
	Document *Document `json:"document,omitempty"`
	// Markdown has the document as Markdown, on request.
	Markdown string `json:"markdown,omitempty"`
	Completeness
}

// EvidenceProblem is a finding or an incident with its evidence.
type EvidenceProblem struct {
	// Subject is present unless the problem is a group's.
	Subject *Subject `json:"subject,omitempty"`
	// Group is the ID of that group.
	Group string `json:"group,omitempty"`
	// Kind is the kind of the finding.
	Kind string `json:"kind"`
	// Severity is "critical", "warning" or "info".
	Severity string `json:"severity"`
	// Headline says what is wrong, or was.
	Headline string `json:"headline"`
	// Since is the onset. It is absent if that is unknown.
	Since Time `json:"since,omitzero"`
	// SinceIsBound is true if the problem began at or before [EvidenceProblem.Since], because its start was not observed.
	SinceIsBound bool `json:"sinceIsBound,omitempty"`
	// End is present if the problem has ended.
	End Time `json:"end,omitzero"`
	// EndIsBound is true if the problem ended at or before [EvidenceProblem.End], because its end was not observed.
	EndIsBound bool `json:"endIsBound,omitempty"`
	// Incident is the ID of its incident, if it has one.
	Incident string `json:"incident,omitempty"`
	// Rows holds the evidence, strongest first.
	Rows []EvidenceRow `json:"rows"`
}

// EvidenceRow is one observation. Only a row of the kind "cause" claims to explain anything.
//
// Incidents store the fields that have a CBOR name, so those names must not change.
type EvidenceRow struct {
	// ID is the same whenever the same thing is observed. It is opaque.
	ID string `json:"id" cbor:"ID"`
	// Kind is one of these. Later releases may add kinds.
	//   - facts: what a finding rests on, or what the search for its cause has found.
	//   - cause: a cause that the evidence supports, with its certainty.
	//   - change: a change in the cluster's metadata, such as a restart, a setting, an ACL, a quota or a credential.
	//   - members, offsets: a rebalance, or an irregular change of a group's committed offsets.
	//   - signal: a signal that is far above its usual value, or the other brokers' value.
	//   - log: entries of one or more logs that differ only in their values, and that are unusual there.
	//   - comparison: how the stalled partitions differ from the others, and how their owners have fared.
	//   - partitions, rates, group: a group's commits, its traffic, and its members and habits.
	//   - pods, stack: what Kubernetes or a thread dump says. Only the command line adds these.
	Kind string `json:"kind" cbor:"Kind"`
	// At is when it happened or began. It is absent if the row describes a state.
	At Time `json:"at,omitzero" cbor:"At,omitempty"`
	// Last is when it was last seen, if that was later.
	Last Time `json:"last,omitzero" cbor:"Last,omitempty"`
	// Text is a clause if the row has [EvidenceRow.At], and otherwise complete sentences up to the first of [EvidenceRow.Times].
	Text string `json:"text" cbor:"Text"`
	// Times lists the times that those sentences mention.
	Times []PartTime `json:"times,omitempty" cbor:"Times,omitempty"`
	// UntrustedText holds a log's latest entry and its innermost exception, masked and shortened. Any Kafka client can forge them.
	UntrustedText []string `json:"untrustedText,omitempty" cbor:"UntrustedText,omitempty"`
	// Score says how closely the row's onset and scope match the problem. Only its order has a meaning.
	Score int `json:"score" cbor:"Score"`
	// Leads is true for the row with which the short answer explains a problem whose cause is not proven.
	Leads bool `json:"leads,omitempty" cbor:"-"`
}
