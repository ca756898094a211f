package api

// AnswerPart is a piece of a finding's short answer, which an output keeps or omits as a whole. Its wording may change.
type AnswerPart struct {
	// Role is one of these. Later releases may add roles.
	//   - what: what is wrong, as a sentence without a final period.
	//   - lag: a phrase that can follow it after a comma, such as "with 9 messages waiting".
	//   - scope: a list of the affected partitions.
	//   - impact: what clients experience.
	//   - where, why, next, command: the field of that name in [Answer], or some of its sentences.
	//   - remark: sentences that follow the part with the role "what".
	//   - suspect: a possible cause, as a noun phrase.
	Role string `json:"role" cbor:"Role"`
	// Priority is absent for a part that must not be omitted. An output that lacks room omits the highest number first.
	Priority int `json:"priority,omitempty" cbor:"Priority,omitempty"`
	// Text is the part up to its first time, or all of it.
	Text string `json:"text,omitempty" cbor:"Text,omitempty"`
	// Times lists the times that the part mentions.
	Times []PartTime `json:"times,omitempty" cbor:"Times,omitempty"`
	// Momentary is true if the part holds only at the time of the diagnosis.
	Momentary bool `json:"momentary,omitempty" cbor:"IsMomentary,omitempty"`
}

// PartTime is a time in an [AnswerPart].
type PartTime struct {
	// At is the time. It fits into the sentence as "7 min ago" or "at 03:04".
	At Time `json:"at" cbor:"At"`
	// Then is the text from there to the part's next time or its end.
	Then string `json:"then,omitempty" cbor:"Then,omitempty"`
}

// UncheckedCondition is a condition that a diagnosis could not check. Its wording may change.
type UncheckedCondition struct {
	// Condition is a noun phrase, such as "consumer lag".
	Condition string `json:"condition"`
	// Scope names the topics or partitions. It is absent if the condition went unchecked in the whole group.
	Scope string `json:"scope,omitempty"`
	// Reason says why.
	Reason string `json:"reason"`
}
