package shortanswer

// Unchecked is a condition that a diagnosis could not check. Names from Kafka are escaped.
type Unchecked struct {
	// Condition is a noun phrase, such as ConsumerLag. Incidents store and compare it, so it must not vary between diagnoses.
	Condition string
	// Scope names the topics or partitions, unless the condition went unchecked in the whole group.
	Scope string
	// Reason is a clause that says why.
	Reason string
}

// ConsumerLag is the condition that stands for all that depend on the lag.
const ConsumerLag = "consumer lag"

// UnknownCause is the reason of a finding that has neither a cause nor a suspect.
const UnknownCause = "Unknown."

// NotProven begins the reason of a finding that has no cause, but evidence.
const NotProven = "Not proven."

// DuringOutage is the condition whose reason is an outage of Kafka that keeps the metadata from being current.
const DuringOutage = "progress during the outage"

// Name returns the condition and its scope.
func (u Unchecked) Name() string {
	if u.Scope == "" {
		return u.Condition
	}
	return u.Condition + " in " + u.Scope
}

func (u Unchecked) String() string { return u.Name() + " (" + u.Reason + ")" }
